// The ways in which deployments for RabbitMQ's image form their clusters, each as a Compose project.
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { passed } from '../../programs.ts'
import { refusalOf, removeContainers, stateOf } from '../containers.ts'
import { type Engine, waitFor } from '../engine.ts'
import { IMAGE } from '../image.ts'
import { Project } from './project.ts'
import { Situations } from './situations.ts'

interface Shape {
  readonly title: string
  readonly nodes: readonly [string, string, string]
  /** The hardest restart for this shape. Without a grace period, all nodes are killed at once. */
  readonly restart: { readonly order: readonly string[]; readonly graceSeconds?: number }
  readonly wiped: string
  readonly added: string
  /** The node's lines of rabbitmq.conf, without `cluster_formation.`. */
  formation(node: string): readonly string[]
  service(node: string): { readonly volumes?: readonly string[]; readonly [key: string]: unknown }
}

const COOKIE = { RABBITMQ_ERLANG_COOKIE: 'cookie' }
const JOIN_SCRIPT = [
  'until nc -z one 4369; do sleep 1; done',
  'docker-entrypoint.sh rabbitmq-server -detached',
  'for step in stop_app "join_cluster rabbit@one" start_app; do rabbitmqctl $$step; done',
  'exec sleep infinity',
].join('\n')

const SHAPES: readonly Shape[] = [
  {
    title: 'a script that joins at every start, and one volume for all nodes',
    nodes: ['one', 'two', 'three'],
    restart: { order: ['three', 'two', 'one'] },
    wiped: 'three',
    added: 'four',
    formation: () => [],
    service: (node) => ({
      volumes: ['shared:/var/lib/rabbitmq'],
      ...(node !== 'one' && { init: true, entrypoint: ['sh', '-ec', JOIN_SCRIPT] }),
    }),
  },
  {
    title: 'nodes that list only their peers',
    nodes: ['b', 'c', 'd'],
    restart: { order: ['c', 'd', 'b'] },
    wiped: 'b',
    added: 'a',
    formation: (node) =>
      ['b', 'c', 'd'].filter((peer) => peer !== node).map((peer, at) => `classic_config.nodes.${at} = rabbit@${peer}`),
    service: () => ({ environment: COOKIE }),
  },
  {
    title: 'the names of a StatefulSet, and of a second one with a seed node',
    nodes: ['blue-0', 'blue-1', 'blue-2'],
    restart: { order: ['blue-0', 'blue-1', 'blue-2'], graceSeconds: 60 },
    wiped: 'blue-0',
    added: 'green-0',
    formation: (node) => [
      'peer_discovery_backend = k8s',
      node === 'green-0' ? 'k8s.seed_node = rabbit@blue-0.nodes' : 'k8s.address_type = hostname',
    ],
    service: (node) => ({
      environment: { ...COOKIE, RABBITMQ_USE_LONGNAME: 'true', RABBITMQ_NODENAME: `rabbit@${node}.nodes` },
      networks: { default: { aliases: [`${node}.nodes`] } },
    }),
  },
]

export async function checkClusterShapes(engine: Engine, folder: string): Promise<void> {
  await checkHealthWithoutPeers(engine, folder)
  await checkRefusals(engine, folder)

  for (const shape of SHAPES) {
    await removeContainers(engine)
    const project = new Project(engine, writeProject(shape, join(folder, 'shapes')))
    const situations = new Situations(project, shape.nodes)
    await situations.firstStart()
    await situations.restart(shape.restart.order, shape.restart.graceSeconds)
    await situations.wipe(shape.wiped)
    await situations.add(shape.added)
    await project.compose('down', '--volumes', '--timeout=0')
    passed(`${shape.title}: the cluster forms, restarts, replaces a node and grows`)
  }
}

/** Swarm hides a container from its peers until its health check has passed. */
async function checkHealthWithoutPeers(engine: Engine, folder: string): Promise<void> {
  const file = join(folder, 'waiting.conf')
  writeFileSync(file, 'cluster_formation.classic_config.nodes.1 = absent@localhost:1\n')
  const options = ['--health-interval', '2s', '--volume', `${file}:/etc/rabbitmq/rabbitmq.conf`]
  const name = await engine.docker('run', '--detach', '--pull=never', ...options, IMAGE)
  await waitFor('it is healthy', async () => (await stateOf(engine, name, 'Health.Status')) === 'healthy')
  await assert.rejects(engine.docker('exec', name, 'ctl', 'check_running'))
  await removeContainers(engine)
  passed('a node that waits for its peers passes the health check')
}

async function checkRefusals(engine: Engine, folder: string): Promise<void> {
  const file = join(folder, 'k8s.conf')
  writeFileSync(file, 'cluster_formation.peer_discovery_backend = k8s\n')
  const pod = ['--volume', `${file}:/etc/rabbitmq/rabbitmq.conf`, '--env', 'RABBITMQ_NODENAME=rabbit@127.0.0.1']
  assert.match(await refusalOf(engine, ...pod, IMAGE), /no StatefulSet ordinal/)

  const bitnami = ['--volume', '/bitnami', '--env', 'RABBITMQ_CLUSTER_NODE_NAME=rabbit@one']
  assert.match(await refusalOf(engine, ...bitnami, IMAGE), /only in Bitnami's image/)
  assert.match(await refusalOf(engine, IMAGE, 'sh', '-c', '. /opt/bitnami/scripts/liblog.sh'), /Warren's chart/)
  passed('a node that could not find its cluster is refused with advice')
}

/** Returns the path of the Compose file. */
function writeProject(shape: Shape, folder: string): string {
  mkdirSync(folder, { recursive: true })
  const services = [...shape.nodes, shape.added].map((node) => {
    const lines = shape.formation(node).map((line) => `cluster_formation.${line}\n`)
    writeFileSync(join(folder, `${node}.conf`), lines.join(''))
    const service = shape.service(node)
    const volumes = [`./${node}.conf:/etc/rabbitmq/rabbitmq.conf:ro`, ...(service.volumes ?? [])]
    return [node, { image: IMAGE, hostname: node, ...service, volumes }]
  })
  const file = join(folder, 'compose.json')
  writeFileSync(file, JSON.stringify({ services: Object.fromEntries(services), volumes: { shared: {} } }))
  return file
}
