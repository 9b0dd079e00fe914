import { askPeer } from '@warren/cluster'
import { expect, test } from 'vitest'
import { currentNodeUp, declareQueue, nodeDown, ScriptedSites } from '../../test-support/scripted-sites.ts'
import { MARK } from './mark-request.ts'

test('a cluster without standby members has no timer and sends nothing', async () => {
  const sites = await ScriptedSites.start({ hasStandby: false })
  await sites.run(1_000)

  expect(sites.requestCount).toBe(0)
  expect(sites.time.pendingTimers).toBe(0)
  expect(sites.a.standby.status().lag).toBeUndefined()
})

test('a round is released after the next one, and reported after a third (SERIES-1, SERIES-2)', async () => {
  const sites = await ScriptedSites.start()
  const { marks } = sites.b.queues
  await sites.rounds(2)
  expect(marks.map(({ mayRelease }) => mayRelease)).toEqual([false, true])
  expect(sites.b.queues.released).toBe(0)
  expect(sites.a.lag.ageMs).toBeUndefined()

  await sites.rounds(1)
  expect(sites.b.queues.released).toBe(marks[0].round)
  expect(sites.b.streams.released).toBe(marks[0].round)
  expect(sites.a.lag.confirmedBeforeMs).toBeLessThanOrEqual(marks[0].atWallMs)
  expect(sites.a.lag.obstacle).toBeUndefined()
})

const SERIES_ENDS = {
  'a gap': ({ a }) => {
    a.streams.gaps += 1
  },
  'a restart of a node': async (sites) => {
    sites.commit(currentNodeUp('a', 2, ['b']))
    sites.a.incarnation = 2
    Object.assign(sites, { leader: 'b', term: 2 })
    await sites.a.start()
  },
  'a restart of a standby member': (sites) => sites.commit({ ...currentNodeUp('s', 1), kind: 'standbyUp' }),
  'a new Raft leader': (sites) => Object.assign(sites, { leader: 'b', term: 2 }),
}

test.each(Object.keys(SERIES_ENDS))('the round before %s is never released by name (SERIES-3)', async (name) => {
  const sites = await ScriptedSites.start()
  await sites.rounds(3)
  const last = sites.b.queues.marks.at(-1).round

  await SERIES_ENDS[name](sites)
  await sites.rounds(5)

  expect(sites.b.queues.marks.map(({ releasedRound }) => releasedRound)).not.toContain(last)
  expect(sites.b.queues.released, 'a later round includes it').toBeGreaterThan(last)
})

const OBSTACLES = [
  [{ kind: 'standbyUnreachable', nodes: ['rabbit@s'] }, ({ s }) => Object.assign(s, { isCutOff: true })],
  [{ kind: 'primaryUnresponsive', nodes: ['rabbit@b'] }, ({ b }) => Object.assign(b, { isCutOff: true })],
  [{ kind: 'queuesDown', queues: 1 }, (sites) => sites.commit(nodeDown('b', 1))],
  [{ kind: 'partition' }, ({ a }) => Object.assign(a, { suspectsSplit: true })],
  [{ kind: 'partition' }, ({ b }) => Object.assign(b, { isSalvaging: true })],
  [{ kind: 'catchingUp', queues: 7 }, ({ b }) => Object.assign(b.streams, { behindCount: 7 })],
  [{ kind: 'linkTooSlow' }, ({ b }) => Object.assign(b.streams, { delayMs: undefined })],
]

test.each(OBSTACLES)('the lag stops, and names the reason: %j (SERIES-5)', async (obstacle, cause) => {
  const sites = await ScriptedSites.start()
  await sites.rounds(3)
  const { confirmedBeforeMs } = sites.a.lag

  cause(sites)
  await sites.run(4_000)

  expect(sites.a.lag).toMatchObject({ confirmedBeforeMs, obstacle })
  expect(sites.a.lag.ageMs).toBeGreaterThan(4_000)
})

test('the lag advances again when the node of a queue that was down has returned', async () => {
  const sites = await ScriptedSites.start()
  sites.commit(nodeDown('b', 1))
  await sites.run(1_000)

  sites.commit(currentNodeUp('b', 2, ['a']))
  sites.b.incarnation = 2
  await sites.b.start()
  await sites.rounds(3)

  expect(sites.a.lag.obstacle).toBeUndefined()
})

test('a deposed Raft leader asks for no mark (SERIES-4)', async () => {
  const sites = await ScriptedSites.start()
  sites.leader = undefined
  sites.a.isDeposed = true
  await sites.run(1_000)

  expect(sites.b.queues.marks).toEqual([])
})

test('a node marks only when it has applied what was committed before the round (MARK-1)', async () => {
  const sites = await ScriptedSites.start()
  sites.b.isLagging = true
  sites.commit(declareQueue('results', { leader: 'b' }))
  await sites.run(1_000)
  expect(sites.b.queues.marks).toEqual([])

  sites.b.catchUp()
  await sites.run(50)
  expect(sites.b.queues.marks.length).toBeGreaterThan(0)
})

test('a late request of an earlier round gets no mark (MARK-2)', async () => {
  const sites = await ScriptedSites.start()
  await sites.rounds(2)
  const { marks } = sites.b.queues

  const question = { ...marks[0], lineage: sites.a.current.lineage, index: 1, incarnation: 1 }
  const answer = await sites.time.until(new Promise((resolve) => askPeer(sites.a, 'b', MARK, question, resolve)))

  expect(answer.value.isClean).toBe(false)
  expect(marks).toHaveLength(2)
})

test('a Raft leader with a lower term, in another lineage, continues above the rounds that nodes have seen', async () => {
  const sites = await ScriptedSites.start()
  sites.term = 9
  await sites.rounds(2)
  const last = sites.b.queues.marks.at(-1).round

  Object.assign(sites, { leader: 'b', term: 3 })
  await sites.rounds(3)

  expect(sites.b.queues.released).toBeGreaterThan(last)
})

test('rounds continue through changes of the Raft leader after millions of terms', async () => {
  const sites = await ScriptedSites.start()
  sites.term = 2 ** 21
  await sites.rounds(3)
  const last = sites.b.queues.marks.at(-1).round

  Object.assign(sites, { leader: 'b', term: 2 ** 21 + 1 })
  await sites.rounds(4)

  expect(sites.b.queues.released).toBeGreaterThan(last)
})

test('a round is not clean if a queue moved to a node between its mark and its report (MARK-3)', async () => {
  const sites = await ScriptedSites.start()
  const { queues } = sites.b
  queues.onMark = () => {
    queues.gaps = 1
  }
  await sites.rounds(2)

  expect(queues.marks[1].mayRelease).toBe(false)
})
