import { expect, test } from 'vitest'
import { advanced, config, type Given, MAIN, problems, warnings } from '../../test-support/config-fixture.ts'
import { showAddress } from '../values/address.ts'

/** The listeners that are open without their plugins. */
function named(given: Given | string): readonly string[] {
  const listeners = config(given).pluginListeners.filter(({ isNamed }) => isNamed)
  return listeners.map(({ setting, address }) => `${setting} ${showAddress(address)}`)
}

test("no listener is open by default, and each plugin has RabbitMQ's port", () => {
  expect(named('')).toEqual([])
  expect(config('').pluginListeners.map(({ plugin, address }) => `${plugin} ${address.port}`)).toEqual([
    'rabbitmq_stomp 61613',
    'rabbitmq_mqtt 1883',
    'rabbitmq_stream 5552',
    'rabbitmq_web_stomp 15674',
    'rabbitmq_web_mqtt 15675',
    'rabbitmq_web_amqp 15678',
  ])
})

test('a key opens only the listener that it names', () => {
  expect(named('mqtt.listeners.ssl.1 = 8883\nssl_options.certfile = /a.pem')).toEqual(['mqtt.listeners.ssl [::]:8883'])
  expect(named('web_stomp.tcp.port = 80\nweb_stomp.tcp.ip = ::1')).toEqual(['web_stomp.tcp.port [::1]:80'])
  expect(named('stomp.listeners.tcp = none\nstomp.listeners.tcp.1 = 1')).toEqual([])
  expect(named({ argv: ['--stream-port', '7', '--amqp-host', '::1'] })).toEqual(['stream.listeners.tcp [::1]:7'])
})

test('advanced.config sets listeners and logins', () => {
  const given = advanced(`
    {rabbitmq_stomp, [{tcp_listeners, [{"127.0.0.1", 1}]}, {default_user, [{login, "ann"}, {passcode, "secret"}]}]},
    {rabbitmq_mqtt, [{allow_anonymous, false}, {num_tcp_acceptors, 3}]},
    {rabbitmq_web_mqtt, [{tcp_config, []}, {ssl_config, [{port, 2}, {certfile, "/a.pem"}]}]},
    {rabbitmq_web_stomp, [{ws_frame, binary}, {cowboy_ws_opts, #{max_frame_size => 5000}}]}`)
  const { protocols, pluginListeners } = config(given)
  expect([named(given), warnings(given)]).toEqual([['stomp.listeners.tcp 127.0.0.1:1', 'web_mqtt.ssl.port [::]:2'], []])
  expect(protocols).toMatchObject({
    stomp: { defaultLogin: { user: 'ann', password: 'secret' } },
    mqtt: { allowAnonymous: false },
  })
  expect(pluginListeners.flatMap(({ webSocket }) => webSocket ?? []).slice(0, 2)).toMatchObject([
    { sendsText: false, messageBytesMax: 5000 },
    { tls: { certFile: '/a.pem' } },
  ])
  expect(config(advanced('{rabbitmq_stomp, [{default_user, []}]}')).protocols.stomp.defaultLogin).toBeUndefined()
})

test("anonymous logins follow RabbitMQ's keys", () => {
  const users = (lines: string) => {
    const { mqtt, amqp10 } = config(lines).protocols
    return [mqtt.anonymousLogin?.user, amqp10.anonymousLogin?.user]
  }
  expect(users('')).toEqual(['guest', 'guest'])
  expect(users('anonymous_login_user = ann\nmqtt.default_user = bob')).toEqual(['bob', 'ann'])
  expect(users('anonymous_login_user = none\nmqtt.default_user = bob')).toEqual([undefined, undefined])
  expect(users('auth_mechanisms.1 = PLAIN')).toEqual(['guest', undefined])
  expect(users('auth_mechanisms.1 = PLAIN\nauth_mechanisms.2 = ANONYMOUS')).toEqual(['guest', 'guest'])
})

test.each([
  ['mqtt.listeners.ssl.1 = 8883', 'ssl_options.certfile'],
  ['web_mqtt.ssl.port = 1', 'web_mqtt.ssl.certfile'],
  ['web_mqtt.ssl.port = 1\nweb_mqtt.ssl.certfile = /a\nweb_mqtt.ssl.verify = verify_peer', 'web_mqtt.ssl.cacertfile'],
  ['web_mqtt.ssl.port = 1\nweb_mqtt.ssl.certfile = /a\nweb_mqtt.ssl.cacerts.1 = x', 'ignoring it would'],
  ['mqtt.allow_anonymous = maybe', 'not a boolean'],
])('an unusable security setting prevents the start: %s', (lines, text) => {
  expect(problems(lines)).toEqual([expect.stringContaining(text)])
})

test('an unsupported restriction of a plugin prevents the start, or enabling the plugin later', () => {
  const given = advanced('{rabbitmq_mqtt, [{tcp_listen_options, [{ip, {127, 0, 0, 1}}]}]}')
  expect(config(given).pluginRefusals.get('rabbitmq_mqtt')).toContain('listen on other interfaces')
  const enabled = { ...given, environment: { RABBITMQ_ENABLED_PLUGINS: 'rabbitmq_web_mqtt' } }
  expect(problems(enabled)).toEqual([expect.stringContaining('listen on other interfaces')])
})

test("the plugins are read from the data directory unless RabbitMQ's file exists", () => {
  const [argv, own] = [['--config', MAIN, '--data-dir', '/data'], '/data/enabled_plugins']
  const files = { [MAIN]: '', [own]: '[rabbitmq_stomp].' }
  expect(config({ argv, files })).toMatchObject({ plugins: ['rabbitmq_stomp'], pluginsFile: own })
  const pluginsFile = '/etc/rabbitmq/enabled_plugins'
  expect(config({ argv, files: { ...files, [pluginsFile]: '[].' } })).toMatchObject({ plugins: [], pluginsFile })
})

test.each(['tcp', 'ssl'])('web_stomp.%s.listener takes an address and a port', (kind) => {
  const lines = [`${kind}.listener = 127.0.0.2:1234`, 'ssl.certfile = /a.pem', 'cowboy_opts.max_headers = 20']
  const { pluginListeners } = config(lines.map((line) => `web_stomp.${line}`).join('\n'))
  expect(pluginListeners.find(({ setting }) => setting === `web_stomp.${kind}.port`)).toMatchObject({
    address: { host: '127.0.0.2', port: 1234 },
    isNamed: true,
    webSocket: { request: { headersMax: 20 } },
  })
})
