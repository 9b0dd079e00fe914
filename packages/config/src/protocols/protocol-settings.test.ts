import { expect, test } from 'vitest'
import { advanced, config, problems } from '../../test-support/config-fixture.ts'

const MQTT_ON = 'mqtt.listeners.tcp.default = 1883\n'

test.each([
  ['', { sessionExpirySecondsMax: 86_400, prefetch: 10, ignoresColons: false }],
  ['mqtt.subscription_ttl = 2592000000', { sessionExpirySecondsMax: 2_592_000 }],
  ['mqtt.subscription_ttl = undefined', { sessionExpirySecondsMax: Number.POSITIVE_INFINITY }],
  ['mqtt.subscription_ttl = 1000\nmqtt.max_session_expiry_interval_seconds = 5', { sessionExpirySecondsMax: 5 }],
  ['mqtt.retained_message_store = rabbit_mqtt_retained_msg_store_noop', { discardsRetained: true }],
  [
    'mqtt.durable_queue_type = classic\nmqtt.mailbox_soft_limit = 5',
    { sessionQueueType: 'classic', qos0BacklogMax: 5 },
  ],
  ['', { loginTimeoutMs: 10_000, webSocketLoginTimeoutMs: 66_000 }],
  ['mqtt.login_timeout = 2000', { loginTimeoutMs: 2_000, webSocketLoginTimeoutMs: 2_000 }],
  ['mqtt.tcp_listen_options.send_timeout = 120\nmqtt.tcp_listen_options.linger.on = false', { sendTimeoutMs: 120 }],
  ['mqtt.prefetch = 0', { prefetch: 65_535 }],
  ['mqtt.ignore_colons_in_username = true', { ignoresColons: true }],
])('MQTT settings have the effect that they have in RabbitMQ (%#)', (file, mqtt) => {
  expect(config(file)).toMatchObject({ protocols: { mqtt }, warnings: [] })
})

test.each([
  'mqtt.retained_message_store = store_of_a_plugin',
  'mqtt.message_interceptors.incoming.other.enabled = true',
  'message_interceptors.incoming.other.overwrite = true',
])('%s prevents the start by name', (line) => {
  expect(problems(MQTT_ON + line)).toEqual([expect.stringContaining(line.split(' ')[0])])
})

test('an interceptor is on for either value of overwrite', () => {
  expect(config('').protocols.interceptors.incomingInterceptors).toBeUndefined()
  const { protocols } = config('message_interceptors.incoming.set_header_timestamp.overwrite = false')
  expect(protocols.interceptors.incomingInterceptors).toMatchObject({ timestamp: { overwrites: false } })
})

test('advanced.config has the forms of RabbitMQ 3', () => {
  const terms =
    '{rabbitmq_mqtt, [{ignore_colons_in_username, true}]}, {rabbit, [{incoming_message_interceptors, [{set_header_timestamp, true}]}]}'
  expect(config(advanced(terms)).protocols).toMatchObject({
    mqtt: { ignoresColons: true },
    interceptors: { incomingInterceptors: { timestamp: { overwrites: true } } },
  })
})
