import { MemoryDisk } from '@warren/fakes'
import { MQTT_RETAINED_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { SalvageNode } from '../../test-support/salvage-node.ts'
import { MAY_UNDO_DELETION } from '../copies/saved-copy.ts'
import { readLostHistory, rememberHistory } from '../history/lost-history.ts'

const CURRENT = { runs: [[1, 1]], declaration: [], hadTarget: true }

test.each([
  ['0.3.0', MQTT_RETAINED_QUEUE, {}, true],
  ['0.4.0', MQTT_RETAINED_QUEUE, { runs: [[1, 1]], declaration: [] }, true],
  ['a history without the flag', MQTT_RETAINED_QUEUE, { ...CURRENT, lacksClearedTopics: true }, true],
  ['a history with the flag', MQTT_RETAINED_QUEUE, CURRENT, false],
  ['a standby member', MQTT_RETAINED_QUEUE, { runs: [[1, 1]] }, false],
  ['0.3.0', 'q', {}, false],
])('a message that was saved by %s for %s with %j waits for an operator: %s', async (_, queue, facts, waits) => {
  const node = new SalvageNode()
  node.declare(queue)
  await node.keep('1', ['a'], { queue, ...facts })
  node.peer = () => ({ wallMs: node.time.wallMs() }) // The leader has no horizon.

  const salvager = await node.start()
  await node.pass(1_000)

  expect(node.taken).toEqual(waits ? [] : ['a'])
  expect(salvager.facts().map(({ reason }) => reason)).toEqual(waits ? [MAY_UNDO_DELETION] : [])
})

test.each([
  [[], true],
  [['warren_0.5.0'], undefined],
])('a lost history with the flags %j marks its retained messages: %s', async (flags, isMarked) => {
  const replicas = { leader: 'a', mirrors: [], parted: [], syncSet: ['a'], epoch: 1, epochs: [], settings: {} }
  const metadata = {
    featureFlags: new Set(flags),
    queues: () => [MQTT_RETAINED_QUEUE, 'q'].map((name, uid) => ({ uid, name, ...replicas })),
    members: () => [],
    member: () => undefined,
    sites: { promotions: 0 },
  }
  const disk = new MemoryDisk()

  await rememberHistory(disk, { self: 'a', lineage: 1, incarnation: 1, metadata, partedOf: () => [] })

  expect((await readLostHistory(disk)).queues.map((queue) => queue.lacksClearedTopics)).toEqual([isMarked, undefined])
})
