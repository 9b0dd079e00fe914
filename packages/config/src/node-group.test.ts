import { expect, test } from 'vitest'
import { config, problems } from '../test-support/config-fixture.ts'
import { additionalNodeConfig, nodeGroupProblems } from './node-group.ts'

const FOUR = 'nodes_per_machine = 4\n'

test('the count comes from the file, the environment or the flag, and is 1 by default', () => {
  expect(config('').nodesPerMachine).toBe(1)
  expect(config(FOUR).nodesPerMachine).toBe(4)
  expect(config({ environment: { WARREN_NODES_PER_MACHINE: '3' } }).nodesPerMachine).toBe(3)
  expect(config({ argv: ['--nodes-per-machine', '2'] }).nodesPerMachine).toBe(2)
})

test.for(['0', '-1', '17', '2.5', 'auto'])('the count %s is refused', (count) => {
  expect(problems(`nodes_per_machine = ${count}`)).toEqual([expect.stringMatching(/nodes_per_machine.*1 to 16/)])
  const environment = { WARREN_NODES_PER_MACHINE: count }
  expect(problems({ environment })).toEqual([expect.stringMatching(/WARREN_NODES_PER_MACHINE.*1 to 16/)])
})

test.for([
  ['listeners.tcp.default = 0', 'none of these can be 0'],
  ['mqtt.listeners.tcp.default = 0', 'none of these can be 0'],
  ['management.tcp.port = 25675', '25672 to 25675 include the port of another listener'],
  ['distribution.listener.port_range.min = 65533', '65533 to 65536 exceed 65535'],
  ['vm_memory_high_watermark.absolute = 600MiB', 'each node would get 150 MiB'],
  ['vm_memory_high_watermark.relative = 0.05', 'each node would get 95 MiB'],
  ['deprecated_features.permit.ram_node_type = false', 'the additional nodes are ram nodes'],
])('%s is refused only for a group', ([line, text]) => {
  expect(problems(line)).toEqual([])
  expect(problems(FOUR + line)).toEqual([expect.stringContaining(text)])
})

test('a name without space for the suffix is refused', () => {
  const argv = ['--nodes-per-machine', '2', '--name', `${'a'.repeat(127)}@hare`]
  expect(problems({ argv })).toEqual([expect.stringContaining('too long for the suffix -2')])
})

test('a platform that cannot share ports runs only one node', () => {
  expect(nodeGroupProblems(config(''), { platform: 'darwin' })).toEqual([])
  expect(nodeGroupProblems(config(FOUR), { platform: 'darwin' })).toEqual([expect.stringContaining('only Linux')])
})

test('an additional node has its own name, folder and inter-node port, and shares the rest', () => {
  const first = config(`${FOUR}node.zone = a\nmessage_memory_limit = 400MiB`)
  expect(additionalNodeConfig(first, 3)).toMatchObject({
    nodeName: 'rabbit-3@hare',
    firstNode: 'rabbit@hare',
    dataDirectory: '/srv/.warren/rabbit@hare/node-group/3',
    clusterPort: 25_674,
    amqpListeners: first.amqpListeners,
    zone: 'a',
    messageMemoryBytes: 100 * 1024 ** 2,
    httpPort: 'none',
    metricsPort: 'none',
  })
})

test('a configuration can be sent to another process', () => {
  const lines = [
    'auth_backends.1 = ldap\nauth_ldap.servers.1 = localhost',
    'auth_backends.2 = oauth2\nauth_oauth2.resource_server_id = warren\nauth_oauth2.issuer = https://localhost',
    'listeners.ssl.default = 5671\nssl_options.certfile = c.pem\nssl_options.keyfile = k.pem',
    'log.file = /srv/warren.log\nlog.syslog = true\notlp.endpoint = http://localhost:4318',
    'default_policies.operator.a.max_length = 10\nweb_mqtt.tcp.port = 15675',
  ]
  const additional = additionalNodeConfig(config(FOUR + lines.join('\n')), 2)
  expect(structuredClone(additional)).toStrictEqual(additional)
})
