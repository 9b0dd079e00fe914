/** The streams of whole nodes through a forced promotion, the return of the old site, and a switchover back. */
import { expect, test } from 'vitest'
import { readRange } from '../../../streams/src/replica/read-range.ts'
import { simpleEntry, textsOf } from '../../../streams/test-support/stream-fakes.ts'
import { Scenario, TYPES } from '../../test-support/site-scenario.ts'
import { DEFAULT_SETTINGS } from '../cluster/sim-cluster.ts'

const WAIT_MS = 60_000
const SETTINGS = { ...DEFAULT_SETTINGS, partitionHandling: { kind: 'auto' }, hasOneHistory: false }

const recordOf = (node, vhost = '/') => node.metadata.queue(vhost, 's')
const streamOf = (node, vhost = '/') => node.application.directory.streams.get(recordOf(node, vhost))
const logsOf = (node) => node.application.streams.store.names.length

async function setUp() {
  const scenario = await Scenario.form(3, 3, { settings: SETTINGS, hooks: { onRefused: () => {} } })
  const { cluster, east, west } = scenario

  const answer = async (ask) => {
    const result = await scenario.await(new Promise(ask))
    expect(result).toMatchObject({ ok: true })
    return result.value
  }
  const publish = (node, text, vhost = '/') => {
    const [stream, entry] = [streamOf(node, vhost), simpleEntry(text)]
    stream.append('', entry, 0, entry.length, -1, -1, -1)
    return answer((done) => stream.flush(done))
  }
  const storedTexts = async (node, vhost = '/') => {
    const { uid, settings } = recordOf(node, vhost)
    const texts = []
    const read = async () => {
      const log = await node.application.streams.store.openLog(String(uid), settings.stream)
      return { ok: await readRange(log, 0, log.endIndex, (chunks) => void texts.push(...textsOf(chunks))) }
    }
    await answer((done) => read().then(done))
    return texts.join(' ')
  }
  const savedTexts = async (nodes) => {
    const texts = new Set()
    for (const { diverged } of nodes.map(({ application }) => application.streams)) {
      for (const file of diverged.files()) {
        const { chunks } = await answer((done) => diverged.read(file).then((value) => done({ ok: true, value })))
        for (const text of textsOf(chunks)) texts.add(text)
      }
    }
    return [...texts].sort().join(' ')
  }

  await scenario.propose(east[0], { kind: 'addVhost', name: 'local', description: '', tags: [] })
  await scenario.propose(east[0], { kind: 'setStandbyVhosts', vhosts: ['/'] })
  for (const vhost of ['/', 'local']) await scenario.addQueue(east[0], 's', TYPES.stream, vhost)
  return { cluster, east, west, scenario, answer, publish, storedTexts, savedTexts }
}

test('a stream keeps its offsets through a promotion and back, and the old site saves what only it had', async () => {
  const { cluster, east, west, scenario, answer, publish, storedTexts, savedTexts } = await setUp()
  const storeOffset = (node, value) =>
    answer((done) => streamOf(node).track([{ kind: 'offset', name: 'c', value }], done))
  const storedOffset = (node) => answer((done) => streamOf(node).tracked('offset', 'c', done))
  const serving = (nodes) => cluster.until('the nodes serve', WAIT_MS, () => nodes.every(({ isServing }) => isServing))
  const grown = (node) => cluster.until('the replicas have grown', WAIT_MS, () => recordOf(node).syncSet.length === 3)

  await publish(east[1], 'one')
  await publish(east[1], 'uncovered', 'local')
  await storeOffset(east[1], 0n)
  await cluster.pass(3_000)

  // Rounds fail while one standby member is away, so the next offset is copied but not released.
  const away = west.find(({ id }) => id !== recordOf(east[0]).standby)
  away.crash()
  await publish(east[1], 'two')
  await storeOffset(east[1], 1n)
  await cluster.pass(1_000)

  // The leader that the standby site knows never receives the last message.
  cluster.cutSites()
  await publish(east[1], 'on-all')
  east[0].crash()
  await publish(east[1], 'on-mirrors')
  for (const node of east.slice(1)) node.crash()

  away.start()
  await cluster.pass(6_000)
  expect(await scenario.requestPromotion(west[0])).toMatchObject({ ok: true })
  await serving(west)
  expect(await storedOffset(west[1]), 'PROMOTED-1').toBe(0n)
  await publish(west[1], 'three')
  await publish(west[1], 'fresh', 'local')
  await storeOffset(west[1], 2n)
  await grown(west[0])

  for (const { id } of east) {
    for (const other of west) {
      cluster.network.heal(id, other.id)
      cluster.network.heal(other.id, id)
    }
  }
  for (const node of east) node.start()
  const isCleared = () => east.every((node) => node.isStandby && logsOf(node) === Number(node === east[0]))
  await cluster.until('only the standby replica is left in the old site', WAIT_MS, isCleared)
  await cluster.pass(3_000)
  expect(await storedTexts(east[0])).toBe('one two three')
  expect(await savedTexts(east)).toBe('on-all on-mirrors uncovered')

  await scenario.propose(west[0], { kind: 'beginSwitchover' })
  await serving(east)
  await grown(east[0])
  expect(await storedOffset(east[1])).toBe(2n)
  expect(await storedTexts(east[2])).toBe('one two three')
  expect(
    await storedTexts(
      east.find(({ id }) => id === recordOf(east[0], 'local').leader),
      'local',
    ),
  ).toBe('fresh')
})

test('a lag that a standby member invalidates is unknown in both sites until it is measured again', async () => {
  const { cluster, east, west, scenario } = await setUp()
  const ages = () => [east[0], west[0]].map(({ application }) => application.standby.status().lag.ageMs)
  await cluster.poll('the lag is known', WAIT_MS, () => !ages().includes(undefined))

  await scenario.propose(west[0], { kind: 'invalidateStandbyLag' })
  expect(ages(), 'STANDBY-STREAM-9').toEqual([undefined, undefined])
  await cluster.poll('the lag is known again', WAIT_MS, () => !ages().includes(undefined))
})
