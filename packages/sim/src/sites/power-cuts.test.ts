/** A power cut after each step of a restore or a repair from the standby site. */
import { expect, test } from 'vitest'
import { bind, toQueue } from '../../../model/src/metadata.arbitrary.ts'
import { bodies, Scenario, TYPES } from '../../test-support/site-scenario.ts'

const TEXTS = bodies('text', 5)
/** A metadata command is committed long before such a disk has synced. */
const SLOW_DISK_MS = 300

test.each([
  ['queue', {}, 'messages'],
  ['stream', { ...TYPES.stream, 'x-initial-cluster-size': 1 }, 'streams'],
])('RESORT-2: the restore of a %s loses no message', { timeout: 120_000 }, (_, table, folder) =>
  Scenario.afterEachStep(async (cutPower) => {
    const scenario = await Scenario.form(2, 1)
    const [survivor, lost] = scenario.east
    await scenario.addQueue(lost, 'q', table)
    await scenario.publish(lost, 'q', TEXTS)
    await scenario.cluster.pass(1_000)
    survivor.disk.find(folder).extraDelayMs = SLOW_DISK_MS
    await scenario.await(new Promise((resolve) => lost.stopApp(async () => resolve())))
    await scenario.forget(lost)

    await cutPower(scenario, [survivor], () => scenario.queue('q').state === 'running')
    await scenario.start([survivor])

    expect(await scenario.consume(survivor, 'q')).toEqual(TEXTS)
  }),
)

test('REPAIR-7: a repair returns a message only to the queues that still hold it', () =>
  Scenario.afterEachStep(async (cutPower) => {
    const scenario = await Scenario.form(1, 1)
    const { east, cluster } = scenario
    const [node] = east
    for (const queue of ['holding', 'consumed']) {
      await scenario.addQueue(node, queue)
      await scenario.propose(node, bind('amq.fanout', toQueue(queue)))
    }
    await scenario.publish(node, '', ['doomed'], 'amq.fanout')
    await scenario.consume(node, 'consumed')
    await scenario.publish(node, '', ['newest'], 'amq.fanout')
    await cluster.pass(1_000)
    scenario.corrupt(node.messageDisk, 'doomed')
    node.crash()
    node.start()
    await scenario.serving(east)
    const endMs = scenario.world.nowMs + 3_000

    await cutPower(scenario, east, () => scenario.world.nowMs > endMs)
    await scenario.start(east)

    expect(await scenario.consume(node, 'holding')).toEqual(['doomed', 'newest'])
    expect(await scenario.consume(node, 'consumed')).toEqual(['newest'])
  }))
