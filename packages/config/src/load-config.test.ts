import { readFileSync } from 'node:fs'
import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { describeConfig } from './describe-config.ts'
import { KEY_PATTERNS_FILE, keyPatterns } from './key-patterns.ts'
import { type Config, type ConfigSources, loadConfig } from './load-config.ts'
import { REFERENCE_FILE, referencePage } from './reference-page.ts'

type Given = Partial<Pick<ConfigSources, 'argv' | 'environment' | 'homeDirectory'>> & { file?: string }

function load({ argv = [], environment = {}, file, ...rest }: Given) {
  return loadConfig({
    argv: file === undefined ? argv : ['--config', 'warren.conf', ...argv],
    environment,
    hostName: 'hare.example.org',
    homeDirectory: '/home/op',
    workingDirectory: '/srv',
    readFile: (path) =>
      path === '/srv/warren.conf' && file !== undefined
        ? ok(file)
        : { ...fail('ENOENT: no such file'), code: 'ENOENT' },
    ...rest,
  })
}
function config(given: Given): Config {
  const loaded = load(given)
  if (!loaded.ok) throw new Error(loaded.error.problems.join('\n'))
  if (loaded.value.kind !== 'config') throw new Error(loaded.value.kind)
  return loaded.value.config
}
function problems(given: Given): { exitCode: number; problems: readonly string[] } {
  const loaded = load(given)
  if (loaded.ok) throw new Error('it loaded')
  return loaded.error
}

test('without anything a node has RabbitMQ names and ports', () => {
  const defaults = config({})
  expect(defaults.nodeName).toBe('rabbit@hare')
  expect(defaults.dataDirectory).toBe('/srv/.warren/rabbit@hare')
  expect(defaults.cookieFile).toBe('/home/op/.erlang.cookie')
  expect(defaults.amqpListeners).toEqual([{ host: undefined, port: 5672 }])
  expect(defaults.clusterPort).toBe(25672)
  expect(defaults.loopbackUsers).toEqual(['guest'])
  expect(defaults).toMatchObject({ heartbeatSeconds: 60, frameMax: 131072, channelMax: 2047, logFormat: 'text' })
})

test('a flag counts more than the environment, and that more than the file', () => {
  const file = 'log.console.level = error\nlog.console.formatter = json\n'
  expect(config({ file }).logLevel).toBe('error')
  const environment = { WARREN_LOG_LEVEL: 'warning' }
  expect(config({ file, environment }).logLevel).toBe('warn')
  expect(config({ file, environment, argv: ['--log-level', 'debug'] }).logLevel).toBe('debug')
  expect(config({ file, environment, argv: ['--log-level', 'debug'] }).logFormat).toBe('json')
})

test("RabbitMQ's variables count where they mean the same, after our own", () => {
  const environment = { RABBITMQ_NODENAME: 'hop', RABBITMQ_NODE_PORT: '5798', WARREN_CONFIG: '' }
  expect(config({ environment })).toMatchObject({ nodeName: 'hop@hare', clusterPort: 25798 })
  expect(config({ environment: { ...environment, WARREN_NAME: 'a@b' } }).nodeName).toBe('a@b')
})

test('listeners come from the file until a flag takes their place', () => {
  const file = 'listeners.tcp.default = 5680\nlisteners.tcp.1 = 127.0.0.1:5681\nlisteners.tcp.v6 = [::1]:5682\n'
  expect(config({ file }).amqpListeners).toEqual([
    { host: undefined, port: 5680 },
    { host: '127.0.0.1', port: 5681 },
    { host: '::1', port: 5682 },
  ])
  expect(config({ file }).clusterPort).toBe(25680)
  const argv = ['--amqp-port', '0', '--amqp-host', '127.0.0.1']
  expect(config({ file, argv }).amqpListeners).toEqual([{ host: '127.0.0.1', port: 0 }])
  expect(config({ file, argv }).clusterPort).toBe(0)
  expect(config({ file: 'listeners.tcp = none' }).amqpListeners).toEqual([])
})

test.each([
  ['::1:5672', '::1', 5672],
  ['0:0:0:0:0:0:0:1:5673', '0:0:0:0:0:0:0:1', 5673],
  ['::ffff:127.0.0.1:5674', '::ffff:127.0.0.1', 5674],
  ['fe80::1%eth0:5675', 'fe80::1%eth0', 5675],
  [':::5676', '::', 5676],
  ['[::1]:5677', '::1', 5677],
  ['[::]:5678', '::', 5678],
])('listener %s: the port is behind the last colon', (listener, host, port) => {
  expect(config({ file: `listeners.tcp.v6 = ${listener}` }).amqpListeners).toEqual([{ host, port }])
})

test.each(['1:2:5672', '::1', '[127.0.0.1]:5672', '[::1:5672', ':5672', 'a b:5672'])(
  'listener %s is refused',
  (listener) => {
    expect(problems({ file: `listeners.tcp.v6 = ${listener}` }).problems[0]).toMatch(
      /: (?:invalid address|missing port)\./,
    )
  },
)

test('what Kubernetes says of its services is no setting of ours, and is passed over with a warning', () => {
  const service = 'tcp://10.96.0.1:5672'
  const environment = { WARREN_AMQP_PORT: service, WARREN_HTTP_PORT: service, RABBITMQ_NODE_PORT: '5698' }
  const loaded = config({ environment: { ...environment, WARREN_CLUSTER_PORT: service } })
  expect(loaded).toMatchObject({ amqpListeners: [{ port: 5698 }], clusterPort: 25698, httpPort: undefined })
  expect(loaded.warnings).toHaveLength(3)
  expect(loaded.warnings[0]).toMatch(/^WARREN_AMQP_PORT=tcp:.*enableServiceLinks/)
  expect(problems({ argv: ['--amqp-port', service] }).problems[0]).toContain('not an integer')
})

test('without a home directory the cookie file has to be named, and nothing else', () => {
  const homeless = { homeDirectory: undefined }
  expect(config({ ...homeless, argv: ['--cookie-file', 'c'] }).cookieFile).toBe('/srv/c')
  const refused = problems(homeless)
  expect(refused.exitCode).toBe(78)
  expect(refused.problems).toEqual([expect.stringMatching(/no home directory.*--cookie-file/)])
})

test('reported_version is a release of RabbitMQ, or none', () => {
  expect(config({}).reportedVersion).toBe('3.13.7')
  expect(config({ file: 'reported_version = 4.0.9' }).reportedVersion).toBe('4.0.9')
  expect(config({ file: 'reported_version = none' }).reportedVersion).toBeUndefined()
  expect(problems({ file: 'reported_version = latest' }).problems[0]).toContain(
    'Expected a version of three numbers, or none',
  )
})

test('loopback_users', () => {
  expect(config({ file: 'loopback_users = none' }).loopbackUsers).toEqual([])
  expect(config({ file: 'loopback_users.guest = false' }).loopbackUsers).toEqual([])
  expect(config({ file: 'loopback_users.app = app\nloopback_users.bob = true' })).toMatchObject({
    loopbackUsers: ['app', 'bob'],
    warnings: [expect.stringContaining('loopback_users.app')],
  })
  expect(config({ file: 'loopback_users.guest = none' }).loopbackUsers).toEqual([])
  expect(problems({ file: 'loopback_users.guest = ture' }).problems).toEqual([expect.stringContaining('not a boolean')])
  expect(config({ file: 'loopback_users.guest = true\nloopback_users.bob = true' }).loopbackUsers).toEqual([
    'guest',
    'bob',
  ])
})

test('an unknown key refuses to start and names the nearest', () => {
  const refused = problems({ file: '# comment\nhartbeat = 60\nlistener.tcp.default = 1\nzzz = 1\n' })
  expect(refused.exitCode).toBe(78)
  expect(refused.problems).toEqual([
    'warren.conf line 2: hartbeat: unknown key. Did you mean heartbeat? CONFIG.md lists all keys.',
    'warren.conf line 3: listener.tcp.default: unknown key. Did you mean listeners.tcp.default? CONFIG.md lists all keys.',
    'warren.conf line 4: zzz: unknown key. CONFIG.md lists all keys.',
  ])
})

test('a wrong value names key and line, what is wrong and what is right', () => {
  const refused = problems({
    file: 'heartbeat = soon\nframe_max = big\nlisteners.tcp.default = x:y\nloopback_users = guest\nlog.console.level = loud',
    environment: { RABBITMQ_NODE_PORT: '70000' },
    argv: ['--name', 'a b@c'],
  })
  expect(refused.problems).toEqual([
    'warren.conf line 1: heartbeat = "soon": not an integer. Expected an integer from 0 to 65535 (seconds), for example 60',
    'warren.conf line 2: frame_max = "big": not a number of bytes. Expected a number of bytes from 4096 to 1048576, optionally with KB, MB or GB, or 0 for no limit, for example 131072',
    'warren.conf line 3: listeners.tcp.default = "x:y": missing port. Expected a port, or an address and a port, for example 127.0.0.1:5672',
    'warren.conf line 4: loopback_users = "guest": this key only accepts none. Expected loopback_users.<user> = false',
    'warren.conf line 5: log.console.level = "loud": unknown value. Expected one of debug, info, notice, warning, warn, error, critical, alert, emergency, none, for example info',
    'RABBITMQ_NODE_PORT="70000": more than 65535. Expected an integer from 0 to 65535, for example 5672',
    '--name "a b@c": node name head (the part before the @) is invalid. Only alphanumerics, _ and - characters are allowed. Expected name@host, with letters, digits, _ and - in the name, for example rabbit@localhost',
  ])
})

test('a secret is not shown when it is wrong, nor in the environment', () => {
  expect(problems({ file: "default_pass = ''" }).problems[0]).toContain('default_pass = <secret>: empty')
  expect(JSON.stringify(describeConfig(config({ file: 'default_pass = hush' })))).not.toContain('hush')
})

test('a size takes units, and has bounds', () => {
  expect(config({ file: 'max_message_size = 16MiB' }).messageBytesMax).toBe(16 * 1024 ** 2)
  expect(problems({ file: 'max_message_size = 1GiB' }).problems[0]).toContain('more than 536870912 bytes')
  expect(problems({ file: 'max_message_size = many' }).problems[0]).toContain('not a number of bytes')
})

test('a file that cannot be read, and a port beyond the last', () => {
  expect(problems({ argv: ['--config', 'nope.conf'] }).problems).toEqual([
    'nope.conf: cannot be read: ENOENT: no such file',
  ])
  expect(problems({ argv: ['--amqp-port', '60000'] }).problems[0]).toContain('choose one with --cluster-port')
})

test('a wrong flag is a usage error with a suggestion', () => {
  const refused = problems({ argv: ['--amqp-prt', '5672'] })
  expect(refused.exitCode).toBe(64)
  expect(refused.problems[0]).toMatch(/unknown option '--amqp-prt'.*--amqp-port/)
  expect(problems({ argv: ['start'] }).exitCode).toBe(64)
  expect(problems({ argv: ['--name'] }).problems[0]).toContain('argument missing')
})

test('--help lists the flags, --version asks for the version', () => {
  const help = load({ argv: ['--help'] })
  if (!help.ok || help.value.kind !== 'help') throw new Error('no help')
  for (const flag of [
    '--name',
    '--data-dir',
    '--amqp-port',
    '--cluster-port',
    '--config',
    '--cookie-file',
    '--log-format',
  ])
    expect(help.value.text).toContain(flag)
  expect(load({ argv: ['--version'] })).toEqual(ok({ kind: 'version' }))
})

test('the configuration is frozen', () => {
  const frozen = config({})
  expect(
    Object.isFrozen(frozen) && Object.isFrozen(frozen.amqpListeners) && Object.isFrozen(frozen.loopbackUsers),
  ).toBe(true)
})

test('ctl environment shows every setting but secrets and what is derived', () => {
  const described = describeConfig(config({ file: 'cluster_name = c1' }))
  expect(described).toMatchObject({ node_name: 'rabbit@hare', listeners: ['[::]:5672'], cluster_name: 'c1' })
})

test('CONFIG.md is what the table says', () => {
  expect(readFileSync(REFERENCE_FILE, 'utf8')).toBe(referencePage())
  expect(readFileSync(KEY_PATTERNS_FILE, 'utf8'), 'keys.txt').toBe(keyPatterns())
})
