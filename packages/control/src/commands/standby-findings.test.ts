import { FEATURE_FLAG_NAMES } from '@warren/model'
import { healthReport } from '@warren/operations'
import { beforeEach, expect, test } from 'vitest'
import { foundCluster } from '../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../test-support/fake-node.ts'

const STANDBY = { id: 'id-w', name: 'rabbit@w', role: 'disc', host: 'w', clusterPort: 25672, site: 'west' }
const MINUTE_MS = 60_000

let node: FakeNode
let lag = {}

beforeEach(() => {
  node = new FakeNode('a')
  foundCluster(node, { members: ['a'] })
  const app = node.running
  expect(app.do({ kind: 'addMember', ...STANDBY, featureFlags: FEATURE_FLAG_NAMES })).toMatchObject({ ok: true })

  lag = { ageMs: 500, confirmedBeforeMs: 1000, pendingBytes: 0 }
  app.ledQueues = () => []
  app.sitesChangedAtMs = Date.now()
  app.standby = { status: () => ({ alarms: [], ...app.metadata.sites, standbySite: 'west', members: [], lag }) }
})

const listed = async (options = {}) => (await run(node, 'attention', [], { options })).rows

async function counts() {
  const { clusterFindings, nodeFindings } = await healthReport({ node, app: node.running })
  const found = [...clusterFindings, ...nodeFindings].filter(({ count }) => count > 0)
  return found.map(({ type, severity }) => `${type} ${severity}`)
}

function beginSwitchover(minutesAgo) {
  node.running.do({ kind: 'beginSwitchover' })
  node.running.sitesChangedAtMs = Date.now() - minutesAgo * MINUTE_MS
}

function keepMessages() {
  const { metadata, savedMessages } = node.running
  Object.defineProperty(metadata, 'sites', { value: { ...metadata.sites, promotions: 1 } })
  savedMessages.keptCount = () => 3
  savedMessages.list = async () => ({ entries: [{ node: 'rabbit@a', messages: 3, state: 'kept' }], unanswered: [] })
}

test('a lag is reported with its cause once it is over a minute', async () => {
  lag = { ...lag, ageMs: MINUTE_MS, obstacle: { kind: 'standbyUnreachable', nodes: ['rabbit@w'] } }
  expect(await listed()).toEqual([])

  lag.ageMs += 1000
  const facts = { lag_seconds: 61, obstacle: 'standby nodes are unreachable: rabbit@w' }
  expect(await listed()).toMatchObject([{ type: 'standby_lagging', object: 'west', since: 1000, facts }])
})

test('a standby node reports the loss of the primary site at once, and claims no number of missing bytes', async () => {
  const members = [{ name: 'rabbit@a', site: 'default', isStandby: false, isReachable: true }]
  const status = { ...node.running.standby.status(), isStandby: true, members }
  node.running.standby.status = () => status
  expect(await listed()).toEqual([])

  members[0].isReachable = false
  expect(await listed()).toMatchObject([{ type: 'standby_lagging' }])
  expect(JSON.stringify((await run(node, 'standby_status')).reply)).toContain('Lag: 0.5 seconds, bytes unknown')
})

test('an unfinished first copy is reported with the work that remains', async () => {
  lag = { pendingBytes: 4096, obstacle: { kind: 'firstCopy', queues: 7 } }
  expect(await listed()).toMatchObject([{ type: 'standby_incomplete', facts: { queues_behind: 7, lag_bytes: 4096 } }])
})

test('a switchover is stuck after five minutes in one phase', async () => {
  beginSwitchover(1)
  expect(await listed()).toEqual([])

  beginSwitchover(6)
  expect(await listed()).toMatchObject([{ type: 'switchover_stuck', facts: { phase: 'copying' } }])
})

test('a switchover whose votes do not move is stuck, and cannot be cancelled', async () => {
  node.running.hasStandbyVoters = true
  node.running.sitesChangedAtMs = Date.now() - 6 * MINUTE_MS
  expect(await listed()).toMatchObject([{ type: 'switchover_stuck', facts: { phase: 'moving_votes' } }])

  const { reply } = await run(node, 'switchover', [], { options: { cancel: true } })
  expect(JSON.stringify(reply)).toContain('the switchover finished before it could be cancelled')
})

test.each([
  ['standby_lagging', 'west', () => Object.assign(lag, { ageMs: 2 * MINUTE_MS })],
  ['standby_incomplete', 'west', () => Object.assign(lag, { ageMs: undefined })],
  ['switchover_stuck', 'west', () => beginSwitchover(6)],
  ['kept_messages', 'rabbit@a', keepMessages],
])('%s can be muted and unmuted', async (type, name, cause) => {
  cause()
  await run(node, 'mute_finding', [type, name])
  expect(await listed()).toEqual([])
  expect(await listed({ muted: true })).toMatchObject([{ type, object: name }])
  expect(await counts()).toEqual([`${type} muted`])

  await run(node, 'unmute_finding', [type, name])
  expect(await counts()).toEqual([`${type} warning`])
})

test('a mute can name a standby node, but no unknown site', async () => {
  const replyTo = async (...words) => JSON.stringify((await run(node, 'mute_finding', words)).reply)
  expect(await replyTo('kept_messages', 'rabbit@w')).not.toContain('no node')
  expect(await replyTo('standby_lagging', 'north')).toContain("no site 'north'")
})
