import { expect, test } from 'vitest'
import { protocolWarnings } from './protocol-warnings.ts'

test("the plan names the plugins that Warren still needs, and MQTT's state", () => {
  const listeners = ['amqp', 'http', 'clustering', 'stomp', 'mqtt', 'mqtt/ssl', 'https/web-stomp']
  expect(protocolWarnings(listeners, ['rabbitmq_stomp', 'rabbitmq_mqtt'])).toMatchObject([
    { name: 'rabbitmq_mqtt', means: expect.stringContaining('retained messages') },
    { name: 'rabbitmq_web_stomp', means: expect.stringContaining('not on this Warren node') },
  ])
})

test('an inherited property name is an unknown protocol', () => {
  expect(protocolWarnings(['constructor'], [])).toEqual([])
})
