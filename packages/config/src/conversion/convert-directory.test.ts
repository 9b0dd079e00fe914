import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { load } from '../../test-support/config-fixture.ts'
import { convertDirectory } from './convert-directory.ts'
import { findLeftovers } from './leftovers.ts'
import { parseMachines } from './rules/machines.ts'

const SHOVEL = `{move, [{source, [{uris, ["amqp://app:secret@old-1/%2f"]}, {queue, <<"q">>}]},
  {destination, [{uris, ["amqps://app:secret@far?cacertfile=/etc/rabbitmq/far-ca.pem"]}]}]}`

function convert(files: Record<string, string | Buffer>, nodes = 'node-1,node-2,node-3') {
  const folder = mkdtempSync(join(tmpdir(), 'conversion-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const [source, output] = [join(folder, 'rabbitmq'), join(folder, 'warren')]
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(source, name)), { recursive: true })
    writeFileSync(join(source, name), content)
  }
  const again = () => convertDirectory({ source, output, machines: parseMachines(nodes).value })
  const result = again()
  const filesOf = (host = 'node-2'): Record<string, string> =>
    Object.fromEntries(
      readdirSync(join(output, host), { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map(({ parentPath, name }) => join(parentPath, name))
        .map((path) => [relative(join(output, host), path), readFileSync(path, 'utf8')]),
    )
  const loaded = (host = 'node-2', more = {}) => {
    const installed = Object.entries({ ...filesOf(host), ...more }).map(([name, text]) => [`/etc/warren/${name}`, text])
    const outcome = load({ argv: ['--service', '--check'], files: Object.fromEntries(installed) })
    expect(outcome.error).toBeUndefined()
    return outcome.value
  }
  return { folder, output, result, again, filesOf, loaded, printed: JSON.stringify(result) }
}

const SAME_SETTINGS = {
  'rabbitmq.conf': {
    'rabbitmq.conf': `# Ours.
      listeners.tcp.1 = 10.0.0.5:5672
      listeners.tcp.2 = 127.0.0.1:5672
      cluster_partition_handling = pause_if_all_down
      cluster_partition_handling.pause_if_all_down.nodes.1 = rabbit@old-1
      cluster_partition_handling.pause_if_all_down.recover = ignore
      include /etc/rabbitmq/more/*.conf`,
    'more/tls.conf': `listeners.ssl.1 = 5671
      ssl_options.certfile = /etc/rabbitmq/tls/cert.pem
      log.dir = /var/log/rabbitmq
      mqtt.listeners.tcp.1 = 1883`,
    'conf.d/10.conf': `cluster_formation.classic_config.nodes.7 = rabbit@old-1
      management.tcp.ip = 10.0.0.5
      stream.advertised_host = old-1
      heartbeat = 7`,
  },
  'Erlang terms': {
    'rabbitmq.config': `[{rabbit, [{cluster_nodes, {['rabbit@old-1'], disc}}, % Ours, with a comma.
        {tcp_listeners, [{{10,0,0,5}, 5672}, {"127.0.0.1", 5672}]}, {ssl_listeners, [5671]},
        {ssl_options, [{certfile, "/etc/rabbitmq/" "tls/cert.pem"}]}, {heartbeat, 7}, {log_root, <<"/var/log/rabbitmq">>},
        {cluster_formation, [{discovery_retry_limit, 3}]},
        {cluster_partition_handling, {pause_if_all_down, ['rabbit@old-1'], ignore}}]},
      {rabbitmq_mqtt, [{tcp_listeners, [1883]}]}, {rabbitmq_stream, [{advertised_host, "old-1"}]}].`,
    'advanced.config': '[{rabbitmq_management, [{tcp_config, [{ip, "10.0.0.5"}]}]}].',
  },
  variables: {
    'rabbitmq.conf': 'listeners.ssl.1 = 5671\nssl_options.certfile = /etc/rabbitmq/tls/cert.pem',
    'rabbitmq-env.conf': `ulimit -n 9999
      NODENAME=bunny@old-1; MNESIA_BASE=/var/lib/rabbitmq/mnesia; RABBITMQ_LOG_BASE=/data/logs
      CONFIG_FILE=/etc/rabbitmq/rabbitmq
      SERVER_ADDITIONAL_ERL_ARGS='+P 9999 -setcookie secret -rabbit heartbeat 7 cluster_nodes {[rabbit@old1],disc}
        -rabbit tcp_listeners [{"10.0.0.5",5672},{"127.0.0.1",5672}] -rabbitmq_stream advertised_host old-1
        -rabbitmq_management tcp_config [{ip,"10.0.0.5"}]'`,
  },
}

test.each(Object.entries(SAME_SETTINGS))('names, peers, addresses and paths are converted in %s', async (_, files) => {
  const { loaded, filesOf, printed } = convert({ ...files, 'tls/cert.pem': 'PEM', '.erlang.cookie': 'secret' })
  const { config, check } = loaded()
  expect(config).toMatchObject({
    nodeName: 'rabbit@node-2',
    formation: { nodes: ['rabbit@node-1', 'rabbit@node-2', 'rabbit@node-3'], targetSize: 3 },
    amqpListeners: [{ host: 'node-2' }, { host: '127.0.0.1' }],
    httpHost: 'node-2',
    heartbeatSeconds: 7,
    clientTls: { certFile: '/etc/warren/tls/cert.pem' },
  })
  expect(config.pluginListeners.filter(({ isNamed }) => isNamed)).toEqual([])
  expect(filesOf()['tls/cert.pem']).toBe('PEM')
  expect(Object.values(filesOf()).join()).not.toMatch(/old-?1|10.0.0.5|\/rabbitmq\/|log\/rabbitmq|data\/logs|secret/)
  expect(printed).not.toContain('secret"')
  const host = { name: 'node-2', addresses: ['10.0.1.2'], lookUp: async () => ['10.0.1.2'] }
  expect(await findLeftovers(config, check, host)).toEqual([])
})

test('settings that belong to no machine, and comments, stay as they are', () => {
  const files = {
    'rabbitmq.conf': `# /etc/rabbitmq\ndefault_pass = /etc/rabbitmq/x\nlisteners.tcp.1 = 0.0.0.0:5672\nlisteners.tcp.2 = ::1:5673
cluster_name = production\nlog.file = false\nlog.syslog.ip = 10.0.0.9\nmqtt.listeners.tcp.1 = 1883\nstomp.listeners.tcp = none\n`,
    'advanced.config':
      '% a, b\n[{rabbit, [{heartbeat, 5 } ,{tcp_listen_options, [binary]}]}, {rabbitmq_shovel, [{shovels, []}]}].\n',
    enabled_plugins: '[rabbitmq_web_mqtt].\n',
  }
  expect(convert(files).filesOf()).toMatchObject(files)
})

test('static shovels start only when their file is moved to conf.d', () => {
  const { loaded, filesOf, printed } = convert({
    'rabbitmq-env.conf': 'NODENAME=rabbit@old-1',
    'advanced.config': `[{rabbitmq_shovel, [{shovels, [${SHOVEL}]}]}].`,
    'far-ca.pem': 'CA',
  })
  expect(loaded().config.staticShovels).toEqual([])
  const saved = filesOf()['after-migration/static-shovels.conf']
  const [{ settings }] = loaded('node-2', { 'conf.d/static-shovels.conf': saved }).config.staticShovels
  expect(settings.source.addresses).toEqual(['amqp://app:secret@node-2/%2f'])
  expect(settings.destination.addresses).toEqual(['amqps://app:secret@far?cacertfile=/etc/warren/far-ca.pem'])
  expect(filesOf()['far-ca.pem']).toBe('CA')
  expect(printed).not.toContain('secret')
})

test('the definitions lose their links, guest and node names, and keep everything else exactly', () => {
  const link = { component: 'federation-upstream', vhost: '/', name: 'up', value: { uri: ['amqp://far'] } }
  const definitions = JSON.stringify({
    users: [{ name: 'guest' }, { name: 'app' }],
    permissions: [{ user: 'guest' }, { user: 'app' }],
    parameters: [link, { component: 'vhost-limits' }],
    policies: [{ definition: { 'ha-mode': 'nodes', 'ha-params': ['rabbit@old-1', 'rabbit@old-2'] } }],
    queues: [{ arguments: { 'x-max-length': 1 } }],
  }).replace(':1}', ':9223372036854775807}')
  const files = convert({
    'rabbitmq.conf': 'load_definitions = /opt/d.json',
    'd.json': `\uFEFF${definitions}`,
  }).filesOf()
  expect(files['rabbitmq.conf']).toBe('load_definitions = /etc/warren/d.json')
  expect(files['d.json']).toContain('9223372036854775807')
  expect(JSON.parse(files['d.json'])).toMatchObject({
    users: [{ name: 'app' }],
    permissions: [{ user: 'app' }],
    parameters: [{ component: 'vhost-limits' }],
    policies: [{ definition: { 'ha-mode': 'exactly', 'ha-params': 2 } }],
  })
  expect(JSON.parse(files['after-migration/links.json'])).toEqual({ parameters: [link] })
})

test('secret files are copied, and only their owner can read the result', () => {
  const { output, loaded } = convert({
    'rabbitmq.conf': 'default_pass = $(</etc/rabbitmq/secrets/pass)\ndefault_user = $(<user)',
    'secrets/pass': 'p',
    user: 'u',
  })
  expect(loaded().config).toMatchObject({ defaultUser: 'u', defaultPassword: 'p' })
  for (const name of ['', ...readdirSync(output, { recursive: true })])
    expect(statSync(join(output, name)).mode & 0o077, name).toBe(0)
})

test('nothing is overwritten, and nothing is written if one directory exists', () => {
  const { output, again } = convert({ 'rabbitmq.conf': '' })
  rmSync(join(output, 'node-1'), { recursive: true })
  expect(again().error).toEqual([expect.stringContaining('node-2 exists')])
  expect(readdirSync(output)).toEqual(['node-2', 'node-3'])
})

test('a symbolic link is followed, and refused if its target is missing', () => {
  const { folder, output, again, loaded } = convert({ 'conf.d/10.conf': '' })
  rmSync(output, { recursive: true })
  symlinkSync('../../site.conf', join(folder, 'rabbitmq/conf.d/20.conf'))
  expect(again().error).toEqual([expect.stringContaining('20.conf is a symbolic link to ../../site.conf')])
  writeFileSync(join(folder, 'site.conf'), 'heartbeat = 7')
  expect(again().ok).toBe(true)
  expect(loaded().config.heartbeatSeconds).toBe(7)
})

test('long names and another inter-node port reach the list of peers', () => {
  const { config } = convert({ 'rabbitmq-env.conf': 'NODE_PORT=5700' }, 'a.example,b.example').loaded('b.example')
  expect(config.nodeName).toBe('rabbit@b.example')
  expect(config.formation.nodes).toEqual(['rabbit@a.example:25700', 'rabbit@b.example:25700'])
})

test('the cluster is configured also if a variable replaces conf.d', () => {
  const files = { 'rabbitmq-env.conf': 'CONFIG_FILES=/etc/rabbitmq/parts', 'parts/a': 'heartbeat = 7' }
  expect(convert(files).loaded().config).toMatchObject({ heartbeatSeconds: 7, formation: { targetSize: 3 } })
})

describe('a listener on one network stays on one network', () => {
  const files = { 'rabbitmq.conf': 'listeners.tcp.1 = [2001:db8::5]:5672\nmanagement.tcp.ip = 10.0.0.5' }

  test('several addresses must be given', () => {
    expect(convert(files).result.error).toEqual([expect.stringContaining('2001:db8::5, 10.0.0.5')])
  })

  test("an enabled plugin's listener in the arguments of the VM is kept", () => {
    const { config } = convert({
      'rabbitmq-env.conf': `SERVER_ADDITIONAL_ERL_ARGS='-rabbitmq_mqtt tcp_listeners [{"127.0.0.1",1884}]'`,
      enabled_plugins: '[rabbitmq_mqtt].',
    }).loaded()
    expect(config.pluginListeners.filter(({ plugin }) => plugin === 'rabbitmq_mqtt')).toMatchObject([
      { address: { host: '127.0.0.1', port: 1884 } },
    ])
  })

  test('they replace the old ones in order', () => {
    const { config } = convert(files, 'node-2=2001:db8::6+10.0.0.6').loaded()
    expect(config).toMatchObject({ amqpListeners: [{ host: '2001:db8::6' }], httpHost: '10.0.0.6' })
  })
})

test.each([
  [{ 'notes.txt': '' }, "none of RabbitMQ's files"],
  [
    { 'rabbitmq.conf': 'cluster_name = rabbit@old\nhartbeat = 1' },
    'rabbitmq/rabbitmq.conf line 2: hartbeat: unknown key',
  ],
  [{ 'advanced.config': '[{rabbit, [' }, 'advanced.config line 1'],
  [{ 'advanced.config': '[{rabbit, #{cluster_nodes => [rabbit@old]}}].' }, 'cannot be converted in this form'],
  [
    { 'advanced.config': '[{rabbitmq_shovel, #{shovels => [SHOVEL]}}].'.replace('SHOVEL', SHOVEL) },
    'cannot be converted',
  ],
  [{ 'advanced.config': '[{rabbitmq_shovel, [{shovels, [{s, []}]}]}].' }, 'static shovel s'],
  [{ 'rabbitmq.conf': 'include ../site/*.conf' }, 'leaves the copy'],
  [{ enabled_plugins: 'rabbitmq_mqtt' }, 'Expected a list of plugins'],
  [{ 'rabbitmq-env.conf': 'ENABLED_PLUGINS=ALL' }, 'List the plugins'],
  [{ 'rabbitmq.conf': 'load_definitions = /opt/d.json' }, 'Copy it to'],
  [{ 'rabbitmq.conf': 'load_definitions = /etc/rabbitmq/d.json' }, 'd.json does not exist'],
  [{ 'rabbitmq.conf': 'load_definitions = /etc/rabbitmq/d.json', 'd.json': '{' }, 'd.json: '],
  [{ 'rabbitmq-env.conf': 'NODE_IP_ADDRESS=$(my-address)' }, 'needs a shell'],
  [{ 'rabbitmq-env.conf': 'NODE_IP_ADDRESS=$UNSET' }, 'needs a shell'],
  [{ 'rabbitmq-env.conf': 'SERVER_ADDITIONAL_ERL_ARGS="-proto_dist inet_tls"' }, 'accept nodes without a certificate'],
])('%j is refused, and nothing is written', (files, cause) => {
  const { result, folder } = convert(files)
  expect(result.error?.join()).toContain(cause)
  expect(readdirSync(folder)).toEqual(['rabbitmq'])
})

test.each(['', 'a,,b', '../a', 'a,A', 'rabbit@a', 'a=b', 'a=10.0.0.1=10.0.0.2'])('--nodes %j is refused', (text) => {
  expect(parseMachines(text).ok).toBe(false)
})
