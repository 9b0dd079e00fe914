import { expect, test } from 'vitest'
import { World } from '../world/world.ts'
import { MqttLedger } from './mqtt-ledger.ts'

test.each([
  ['is running', undefined, ['persistent 1', 'clean 1']],
  ['was declared down and has the bindings', 53, ['persistent 1', 'clean 1']],
  ['was declared down before it had the bindings', 52, ['persistent 1']],
])('the receivers of a message through a node that %s (SIM-MQTT-6)', (_, outdatedIndex, owed) => {
  const ledger = new MqttLedger(new World(1), ['persistent'])
  const message = { topic: 't', payload: '1', qos: 1, retain: false }
  ledger.listening('clean', 53)

  ledger.published(message, outdatedIndex)
  ledger.acknowledged(message)

  expect(ledger.owed).toEqual(owed)
})
