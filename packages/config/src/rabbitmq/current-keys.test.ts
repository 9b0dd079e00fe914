/** The keys of RabbitMQ 4.4, and those that its cluster operator writes. */
import { expect, test } from 'vitest'
import { advanced, config, MAIN, problems, warnings } from '../../test-support/config-fixture.ts'
import { placementTagsOf } from '../cluster/failure-domain-settings.ts'
import { additionalNodeConfig } from '../node-group.ts'
import { FIXED_LIMITS } from './fixed-limits.ts'
import { knownKeys } from './known-keys.ts'

test('no key of RabbitMQ is an unknown key', () => {
  const keys = knownKeys().map((key) => key.replaceAll('$', '1'))
  // Only the first 50 problems of a file are shown, and a key can cause two.
  const batches = Array.from({ length: Math.ceil(keys.length / 20) }, (_, at) => keys.slice(at * 20, at * 20 + 20))
  const found = batches.flatMap((batch) => problems(batch.map((key) => `${key} = 7`).join('\n')))
  expect(found.filter((problem) => /unknown key|more problems/.test(problem))).toEqual([])
})

test.each([
  ['max_channels = 64', { channelMax: 64 }],
  ['consumer_timeout_response = notify_consumer', { consumerTimeoutResponse: 'notify_consumer' }],
  ['stream.max_super_stream_partitions = 8', { protocols: { limits: { superStreamPartitionsMax: 8 } } }],
  [
    'mqtt.retained_message_store.max_messages = 5\nmqtt.retained_message_store.max_size_bytes = 1024',
    { protocols: { limits: { retainedLimits: { messages: 5, bytes: 1024 } } } },
  ],
  [
    'auth_oauth2.discovery.verify_issuer = true',
    { oauth2: { defaultProvider: { discoveryChecks: { issuer: true, httpsEndpoints: false } } } },
  ],
  [
    `auth_oauth2.discovery.verify_issuer = true
    auth_oauth2.default_oauth_provider = uaa
    auth_oauth2.oauth_providers.uaa.discovery.verify_https_endpoints = true`,
    { oauth2: { defaultProvider: { discoveryChecks: { issuer: true, httpsEndpoints: true } } } },
  ],
])('%j applies without a warning', (file, expected) => {
  expect(config(file)).toMatchObject({ ...expected, warnings: [] })
})

test.each(['infinity', '1000000'])("a limit of %s retained messages is reported, and Warren's applies", (value) => {
  expect(warnings(`mqtt.retained_message_store.max_messages = ${value}`)).toEqual([
    expect.stringMatching(/using 250000$/),
  ])
})

test("the cluster operator's TLS keys for Web AMQP open its listener", () => {
  const lines = ['port = 15677', 'certfile = /tls.crt', 'keyfile = /tls.key', 'cacertfile = /ca.crt']
  const { pluginListeners } = config(lines.map((line) => `web_amqp.tls.${line}`).join('\n'))
  expect(pluginListeners.find(({ address }) => address.port === 15_677)).toMatchObject({
    plugin: 'rabbitmq_web_amqp',
    webSocket: { tls: { certFile: '/tls.crt', keyFile: '/tls.key' } },
  })
})

test.each([
  ['listeners.tcp.1 = unix:/run/a:b.sock:0', '/run/a:b.sock'],
  ['listeners.tcp.1 = local:/run/amqp.sock', '/run/amqp.sock'],
  ['listeners.tcp.1 = unix:amqp.sock:0\nlisteners.tcp.2 = unix:./amqp.sock:0', '/srv/amqp.sock'],
  [advanced('{rabbit, [{tcp_listeners, [{local, "/run/amqp.sock", 0}]}]}'), '/run/amqp.sock'],
])('%j replaces the default port with a Unix domain socket', (given, path) => {
  expect(config(given)).toMatchObject({ amqpSocketPaths: [path], amqpListeners: [], clusterPort: 25_672 })
})

test('--amqp-port leaves a socket open, and only the first node of a group opens it', () => {
  const files = { [MAIN]: 'listeners.tcp.1 = unix:/run/amqp.sock:0\nnodes_per_machine = 2' }
  const first = config({ files, argv: ['--config', MAIN, '--amqp-port', '5673'] })
  expect(first).toMatchObject({ amqpSocketPaths: ['/run/amqp.sock'], amqpListeners: [{ port: 5673 }] })
  expect(additionalNodeConfig(first, 2).amqpSocketPaths).toEqual([])
})

test.each([
  ['listeners.tcp.1 = unix::0', 'invalid socket path'],
  ['listeners.tcp.1 = unix:/run/:0', 'invalid socket path'],
  [`listeners.tcp.1 = unix:/${'é'.repeat(54)}:0`, 'exceeds the limit'],
  ['mqtt.listeners.tcp.1 = unix:/run/mqtt.sock:0', 'only listeners.tcp can be'],
])('%s is refused', (line, reason) => {
  expect(problems(line)).toEqual([expect.stringContaining(reason)])
})

test.each(FIXED_LIMITS)("$name is reported from RabbitMQ's default upwards, and refused below it", (limit) => {
  const { name, rabbitmqDefault, subject, instead } = limit
  const file = (value) => `mqtt.listeners.tcp.1 = 1883\nstomp.listeners.tcp.1 = 61613\n${name} = ${value}`
  for (const value of [rabbitmqDefault, rabbitmqDefault * 5, 'infinity'])
    expect(warnings(file(value))).toEqual([`RabbitMQ settings not applied: ${name}. ${instead}`])
  for (const value of [rabbitmqDefault - 1, 'few'])
    expect(problems(file(value))).toEqual([expect.stringContaining(`lift a limit on ${subject}`)])
})

test.each([
  ['listeners.startup_delay', '0', '5'],
  ['event_exchange.runtime_parameters.include_value', 'false', 'true'],
])('%s = %s is what the node does, and %s is reported', (key, same, other) => {
  expect(warnings(`${key} = ${same}`)).toEqual([])
  expect(warnings(`${key} = ${other}`)).toEqual([expect.stringContaining(`not applied: ${key}.`)])
})

test('a low limit in its Erlang form only causes a warning', () => {
  const environment = { RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: '-rabbit channel_tx_message_max 100' }
  for (const given of [{ environment }, advanced('{rabbit, [{channel_tx_message_max, 100}]}')])
    expect(warnings(given)).toEqual([expect.stringContaining('not applied: rabbit.channel_tx_message_max')])
})

test('an Erlang key without a value is ignored, unless it is a security setting', () => {
  const given = (flags: string) => ({ environment: { RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: flags } })
  expect(config(given('-rabbitmq_prometheus true -rabbit heartbeat 5 frame_max'))).toMatchObject({
    heartbeatSeconds: 5,
    warnings: [expect.stringContaining('-rabbitmq_prometheus true has no value'), expect.stringContaining('frame_max')],
  })
  for (const flags of ['-rabbit default_pass', '-rabbit ssl_options', '-rabbitmq_auth_backend_ldap servers'])
    expect(problems(given(flags))).toEqual([expect.stringContaining(`${flags} has no value`)])
})

test('the placement tags are the short node tags, ordered by name', () => {
  const file = `node_tags.rack = 7\nnode_tags.az = west\nnode_tags.about = ${'x'.repeat(254)}`
  expect(placementTagsOf(config(file))).toEqual([
    { name: 'az', value: 'west' },
    { name: 'rack', value: '7' },
  ])
})
