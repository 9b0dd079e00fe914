/** The old site returns with a disk that has no space for a second copy of its messages. */
import { DiskFullError } from '@warren/kernel'
import { expect, test } from 'vitest'
import { bodies, QUEUES, Scenario, WAIT_MS } from '../../test-support/site-scenario.ts'

/** Each queue gets 200 KB. A segment of the simulated log has 32 KB. */
const LOST = bodies('x'.repeat(2_000), 100)
const FREE_BYTES = 100_000
const short = (texts) => texts.map((text) => text.slice(-8))

/** Refuses saved files while the node's messages take more space than at this call, plus `FREE_BYTES`. */
function limitSpace(node, streamUid) {
  const { disk } = node
  const usedBytes = () => {
    const folders = ['messages', 'kept-aside', 'kept-aside-streams'].map((name) => disk.find(name))
    const files = [...folders, disk.find('streams').find(String(streamUid))].flatMap((folder) => folder.fileSizes())
    return files.reduce((sum, [, bytes]) => sum + bytes, 0)
  }
  const bytesMax = usedBytes() + FREE_BYTES
  const refused = new Set()
  disk.fault = (operation, file) => {
    const kind = /\.(messages|chunks)/.exec(file)?.[1]
    if (kind === undefined || operation !== (kind === 'chunks' ? 'make' : 'write')) return undefined
    if (usedBytes() <= bytesMax) return undefined
    refused.add(kind)
    return new DiskFullError('no space')
  }
  return refused
}

async function lostSite(beforeTheLoss = async (_east) => {}) {
  const scenario = await Scenario.withSites(1)
  const [east] = scenario.east
  await scenario.loseEast(async () => {
    for (let at = 0; at < LOST.length; at += 10) await scenario.publishToAll(east, LOST.slice(at, at + 10))
    await scenario.await(beforeTheLoss(east))
  })
  return { scenario, east, west: scenario.west[0], uid: scenario.west[0].metadata.queue('/', 'stream').uid }
}

const ALL = short([...bodies('shared', 20), ...bodies('lost', 5), ...LOST])

/** Appends the older messages again, as compaction does. */
async function rotateLog({ application: { messageLog, directory }, metadata }) {
  const queue = directory.localQueue(metadata.queue('/', 'classic').uid)
  await messageLog.freeSegments(messageLog.segmentIdOf(queue.positionOf(queue.lastIndex - 70)))
}

test.each([
  ['in order', undefined],
  ['compacted', rotateLog],
])(
  'the messages of a log that is %s are moved, and republished once and in order (SAVE-4, TAIL-2)',
  async (_, prepare) => {
    const { scenario, east, west, uid } = await lostSite(prepare)
    const refused = limitSpace(east, uid)

    await scenario.bringBack([east])

    expect(refused).toEqual(new Set(['messages', 'chunks']))
    expect(await scenario.listed(west)).toEqual(QUEUES.map((queue) => `${queue} 105 kept`))
    await scenario.republish(west)
    for (const queue of QUEUES) expect(short(await scenario.consume(west, queue)), queue).toEqual(ALL)
  },
)

test('crashes during the move lose neither those messages nor the ones that stay in the log', async () => {
  const { scenario, east, west, uid } = await lostSite()
  const { cluster } = scenario
  const movedCount = () =>
    east.disk
      .find('kept-aside')
      .fileSizes()
      .filter(([name]) => /\..*\.json$/.test(name)).length
  const streamBytes = () =>
    Math.max(
      ...east.disk
        .find('streams')
        .find(String(uid))
        .fileSizes()
        .map(([, bytes]) => bytes),
    )
  const wholeBytes = streamBytes()

  for (const isDue of [() => movedCount() > 2, () => movedCount() > 9, () => streamBytes() < wholeBytes]) {
    limitSpace(east, uid)
    east.start()
    await cluster.until('the move is under way', WAIT_MS, isDue)
    east.crash()
  }
  await scenario.bringBack([east])
  west.crash()
  await scenario.promote([east])
  await cluster.pass(3_000)
  await scenario.republish(east)

  for (const queue of QUEUES) expect(short(await scenario.consume(east, queue)), queue).toEqual(ALL)
})
