import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { loadConfig } from '../load-config.ts'

const SOURCES = { environment: {}, hostName: 'hare', homeDirectory: '/home/hare', workingDirectory: '/srv' }

function load(...lines: readonly string[]) {
  return loadConfig({
    ...SOURCES,
    argv: ['--config', 'warren.conf'],
    readFile: (file) => (file === '/srv/warren.conf' ? ok(lines.join('\n')) : fail('not there')),
  })
}

function formation(...lines: readonly string[]) {
  const loaded = load(...lines)
  if (!loaded.ok || loaded.value.kind !== 'config') throw new Error(JSON.stringify(loaded))
  return loaded.value.config.formation
}
const NODES = [
  'cluster_formation.classic_config.nodes.1 = rabbit@b',
  'cluster_formation.classic_config.nodes.2 = rabbit@a:25673',
]

test('without nodes there is nothing to form', () => {
  expect(formation()).toBeUndefined()
  expect(formation('cluster_formation.peer_discovery_backend = classic_config')).toBeUndefined()
})

test("a list, with RabbitMQ's defaults", () => {
  expect(formation(...NODES)).toEqual({
    backend: 'classic_config',
    nodes: ['rabbit@b', 'rabbit@a:25673'],
    hostname: '',
    nodeType: 'disc',
    retryLimit: 10,
    retryIntervalMs: 500,
  })
})

test.each(['rabbit_peer_discovery_dns', 'dns'])('the backend %s', (backend) => {
  const lines = [`cluster_formation.peer_discovery_backend = ${backend}`, 'cluster_formation.dns.hostname = warren.svc']
  expect(formation(...lines, 'cluster_formation.node_type = ram')).toMatchObject({
    backend: 'dns',
    hostname: 'warren.svc',
    nodeType: 'ram',
  })
})

test('retries as numbers, or without end', () => {
  expect(
    formation(
      ...NODES,
      'cluster_formation.peer_discovery_backend = rabbit_peer_discovery_classic_config',
      'cluster_formation.discovery_retry_limit = unlimited',
      'cluster_formation.discovery_retry_interval = 100',
      'cluster_formation.node_type = disk',
    ),
  ).toMatchObject({ retryLimit: Number.POSITIVE_INFINITY, retryIntervalMs: 100, nodeType: 'disc' })
})

test('what is wrong is told', () => {
  const refused = load(
    'cluster_formation.peer_discovery_backend = dns',
    'cluster_formation.node_type = tape',
    'cluster_formation.classic_config.nodes.1 = a b',
    'cluster_formation.discovery_retry_limit = often',
  )
  expect(refused.ok ? [] : refused.error.problems).toEqual([
    expect.stringContaining('line 2: cluster_formation.node_type = "tape": unknown value'),
    expect.stringContaining('line 3: cluster_formation.classic_config.nodes.1 = "a b": invalid name before the @'),
    expect.stringContaining('line 4: cluster_formation.discovery_retry_limit = "often": not an integer'),
    'cluster_formation.peer_discovery_backend = dns needs cluster_formation.dns.hostname',
  ])
})

const pods = (...ordinals: readonly number[]) => ordinals.map((ordinal) => `rabbit@mq-${ordinal}.mq-nodes.shop`)

test.each([
  [0, 'k8s.host = kubernetes', pods(0, 1), pods(2, 3, 4, 5, 6, 7, 8)],
  [0, 'target_cluster_size_hint = 1', pods(0), pods(1, 2, 3, 4, 5, 6, 7, 8)],
  [0, 'target_cluster_size_hint = 3', pods(0, 1, 2), pods(3, 4, 5, 6, 7, 8)],
  [2, 'target_cluster_size_hint = 3', pods(0, 1, 2), pods(3, 4, 5, 6, 7, 8)],
  [0, 'target_cluster_size_hint = 1000000', pods(...Array(100).keys()), []],
  [10, 'k8s.ordinal_start = 9', pods(9, 10), pods(11, 12, 13, 14, 15, 16, 17)],
])('pod %i of a StatefulSet finds its peers by their ordinals, with %s', (ordinal, line, nodes, possibleNodes) => {
  const file = `cluster_formation.peer_discovery_backend = rabbit_peer_discovery_k8s\ncluster_formation.${line}`
  const readFile = (path: string) => ok(path.endsWith('warren.conf') ? file : '')
  const loaded = loadConfig({ ...SOURCES, argv: ['--config', 'warren.conf', '--name', ...pods(ordinal)], readFile })
  if (!loaded.ok || loaded.value.kind !== 'config') throw new Error(JSON.stringify(loaded))
  expect(loaded.value.config.formation).toMatchObject({ founder: nodes[0], nodes, possibleNodes })
  expect(loaded.value.config.warnings).toEqual([])
})

test('a name without an ordinal may not form a cluster, and other backends are refused', () => {
  const loaded = load('cluster_formation.peer_discovery_backend = k8s')
  if (!loaded.ok || loaded.value.kind !== 'config') throw new Error(JSON.stringify(loaded))
  expect(loaded.value.config.formation).toBeUndefined()
  expect(loaded.value.config.formationRefusal).toContain('rabbit@hare, because that name has no StatefulSet ordinal')
  expect(load('cluster_formation.peer_discovery_backend = rabbit_peer_discovery_consul')).toMatchObject({
    error: { problems: [expect.stringContaining('a cluster of its own')] },
  })
})

function configOf(environment, files) {
  const readFile = (file) => (file in files ? ok(files[file]) : { ...fail('ENOENT'), code: 'ENOENT' })
  return loadConfig({ ...SOURCES, environment, argv: ['--config', '/main.conf'], readFile }).value.config
}
const K8S = 'cluster_formation.peer_discovery_backend = k8s'

test.each([
  ['rabbit@green-0', ['rabbit@blue-0', 'rabbit@green-0', 'rabbit@green-1']],
  ['rabbit@10.0.0.7', ['rabbit@blue-0']],
  ['rabbit@blue-0', ['rabbit@blue-0']],
])('only the seed node forms the cluster of %s', (name, nodes) => {
  const file = `${K8S}\ncluster_formation.k8s.seed_node = rabbit@blue-0`
  const config = configOf({ RABBITMQ_NODENAME: name }, { '/main.conf': file })
  expect(config.formation).toMatchObject({ founder: 'rabbit@blue-0', nodes })
  expect(config.formationRefusal).toBeUndefined()
})

test('a single pod needs no ordinal', () => {
  expect(load(K8S, 'cluster_formation.target_cluster_size_hint = 1').value.config.formationRefusal).toBeUndefined()
})

test.each([
  ['k8s.seed_node', 'rabbit@a'],
  ['k8s.address_type', 'ip'],
  ['dns.hostname', 'mq'],
  ['node_cleanup.only_log_warning', 'false'],
])('a warning names %s if it has no effect', (key, value) => {
  expect(load(`cluster_formation.${key} = ${value}`).value.config.warnings).toEqual([expect.stringContaining(key)])
})

test("a cluster that only Bitnami's image would form is refused", () => {
  const refusal = (variables, file) =>
    configOf(
      { WARREN_VOLUME: '/absent', ...variables },
      { '/main.conf': '', '/bitnami/rabbitmq/conf/rabbitmq.conf': file },
    ).formationRefusal
  expect(refusal({ RABBITMQ_CLUSTER_NODE_NAME: 'rabbit@stats' }, '')).toContain('RABBITMQ_CLUSTER_NODE_NAME')
  expect(refusal({}, K8S)).toContain('/bitnami/rabbitmq/conf/rabbitmq.conf')
  expect(refusal({}, `# ${K8S}`)).toBeUndefined()
})
