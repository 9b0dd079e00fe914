/** The shapes that have lost messages or disconnected clients in a release. The planted faults restore those bugs. */
import { test } from 'vitest'
import { SMALL_BUDGET_SCALE } from '../cluster/shapes/cluster-shapes.ts'
import { AUTOHEAL_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import { World } from '../world/world.ts'
import { CauseCheck } from './causes/cause-rules.ts'
import { ProbeVhost } from './probe-vhost.ts'
import { checkFilterChange } from './shapes/filter-probe.ts'
import { playShape } from './shapes/shape-rules.ts'

const TIMEOUT_MS = 60_000
const PLAIN_SHAPE = {
  bodyBytes: 16,
  targets: ['quorum'],
  publishers: ['amqpConfirms'],
  messagesPerPublisher: 1,
  gapMs: 0,
  closesAtOnce: false,
  placements: { leaders: 'home', publishers: 'remote', consumers: 'home' },
  prefetch: 10,
  consumerDelayMs: 0,
  consumesLater: false,
  pause: undefined,
}
const ON_PAUSED_NODE = {
  placements: { leaders: 'home', publishers: 'home', consumers: 'remote' },
  pause: { node: 'home', ms: 9_500, declaresAfterMs: 0 },
}

async function threeNodes(settings?: typeof AUTOHEAL_SETTINGS) {
  const world = new World(1)
  const cluster = new SimCluster(world, settings)
  new CauseCheck(world, cluster)
  await cluster.form({ onServing() {} }, 3)
  return ProbeVhost.create(world, cluster, 'shapes')
}

test.each([
  ['one large message to many quorum queues', { bodyBytes: 17_000, targets: Array(12).fill('quorum') }],
  ['one large message to many streams', { bodyBytes: 40_000, targets: Array(10).fill('stream') }],
  [
    'many clients that each publish one large message and close',
    { bodyBytes: 17_000, publishers: Array(5).fill(['amqp', 'mqtt', 'stomp', 'amqp10']).flat(), closesAtOnce: true },
  ],
  [
    'a device that publishes to two sessions while its disk pauses',
    {
      ...ON_PAUSED_NODE,
      targets: ['session', 'session'],
      publishers: ['mqttQos1'],
      messagesPerPublisher: 4,
      gapMs: 700,
    },
  ],
  ['a queue that is declared while its disk pauses', { ...ON_PAUSED_NODE, targets: ['classic'] }],
])(
  'a healthy cluster only delays %s',
  async (_name, shape) => {
    await playShape(await threeNodes(), { ...PLAIN_SHAPE, ...shape }, SMALL_BUDGET_SCALE)
  },
  TIMEOUT_MS,
)

test.each([true, false])(
  'a session keeps its backlog of retained messages when it narrows its filter (offline: %s)',
  async (isOffline) => {
    await checkFilterChange(await threeNodes(), {
      filters: ['meters/#', 'meters/+/reading'],
      retained: 'all',
      isOffline,
    })
  },
  TIMEOUT_MS,
)

test(
  'a session changes its filter although the broker releases its packet ids after a possible partition (SESSION-5)',
  async () => {
    const vhost = await threeNodes(AUTOHEAL_SETTINGS)
    const { cluster } = vhost
    const [, , absent] = cluster.nodes.values()
    cluster.isolate([absent.id])
    absent.crash()
    await cluster.poll('the node is down', 10_000, () => cluster.newestMetadata.member(absent.id).running === false)

    await checkFilterChange(vhost, { filters: ['meters/#', 'meters/+/reading'], retained: 'none', isOffline: true })
  },
  TIMEOUT_MS,
)
