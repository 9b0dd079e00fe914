/** A standby member that is away for a long time, while the definitions keep changing (LEARNER-4). */
import { expect, onTestFinished, test, vi } from 'vitest'
import { ChangeHistory } from '../../../model/src/state/change-history.ts'
import { Scenario } from '../../test-support/site-scenario.ts'
import { DEFAULT_SETTINGS } from '../cluster/sim-cluster.ts'

const WAIT_MS = 60_000
const SETTINGS = { ...DEFAULT_SETTINGS, cluster: { snapshotLogBytes: 3_000 } }
const QUEUE = { vhost: '/', durable: true, autoDelete: false, exclusive: false, serverNamed: false, arguments: [] }
/** More than the 500 entries that a Raft log keeps before its snapshot. */
const CHANGES_PER_PERIOD = 600
const BATCH = 50

async function setUp() {
  // The history of changes grows up to limits of its own, and would hide any other growth of the state.
  const add = vi.spyOn(ChangeHistory.prototype, 'add').mockReturnValue(undefined)
  onTestFinished(() => add.mockRestore())
  const { cluster, east, west } = await Scenario.form(3, 1, { settings: SETTINGS })
  const [standby] = west
  const [first] = east

  const proposeAll = async (commands) => {
    const outcomes = []
    for (const command of commands) first.service.propose(command, (outcome) => outcomes.push(outcome))
    await cluster.until('the changes are answered', WAIT_MS, () => outcomes.length === commands.length)
    expect(outcomes.filter(({ ok }) => !ok)).toEqual([])
  }
  const declare = (names) =>
    proposeAll(names.map((name) => ({ kind: 'declareQueue', ...QUEUE, name, leader: first.id, mirrors: [] })))

  /** Declares and deletes queues, and then leaves the leader time to forget them. */
  const churn = async (period) => {
    for (let changes = 0; changes < CHANGES_PER_PERIOD; changes += 2 * BATCH) {
      const names = Array.from({ length: BATCH }, (_, n) => `q${period}.${changes}.${n}`)
      await declare(names)
      await proposeAll(names.map((name) => ({ kind: 'deleteQueue', vhost: '/', name, force: false })))
    }
    await cluster.pass(12_000)
  }

  const sent = { entries: 0, snapshotPieces: 0 }
  cluster.control.onSend = (_from, to, { kind, message }) => {
    if (to !== standby.id || kind !== 'raft') return
    if (message.kind === 'appendEntries') sent.entries += message.entries.length
    if (message.kind === 'installSnapshot') sent.snapshotPieces += 1
  }
  return { cluster, east, standby, declare, churn, sent }
}

test.each([
  ['away', (node) => node.crash(), (node) => node.start()],
  ['frozen', (node) => node.process.stop(), (node) => node.process.resume()],
])('LEARNER-4: only the changes for a merge grow while a standby is %s, and it catches up', async (_, leave, back) => {
  const { cluster, east, standby, declare, churn, sent } = await setUp()
  await churn('before')
  const stateBytes = east[0].metadata.snapshot().length
  leave(standby)
  await churn(0)
  const sentAtFirst = { ...sent }

  for (const period of [1, 2]) await churn(period)
  expect(sent, 'no further entry or snapshot is sent').toEqual(sentAtFirst)
  for (const { service, metadata, application } of east) {
    const { lastIndex, snapshotIndex } = service.status()
    expect(lastIndex - snapshotIndex, 'entries in the Raft log').toBeLessThan(2 * CHANGES_PER_PERIOD)
    expect(metadata.recentChanges.count, 'MERGE-4: one record for each queue').toBe((3 * CHANGES_PER_PERIOD) / 2)
    expect(application.directory.standby.feeds.reportNow().behindCount, 'deleted queues that are still tracked').toBe(0)
  }

  await declare(['kept'])
  back(standby)
  await cluster.settle('the standby has caught up')
  expect(sent.snapshotPieces).toBeGreaterThan(sentAtFirst.snapshotPieces)
  expect(standby.metadata.hash()).toBe(east[0].metadata.hash())
  await cluster.poll('the lag is short', WAIT_MS, () => standby.application.standby.status().lag.ageMs < 3_000)

  await cluster.commit([{ kind: 'deleteQueue', vhost: '/', name: 'kept', force: false }])
  await cluster.poll('the changes are discarded', WAIT_MS, () => east[0].metadata.recentChanges.count === 0)
  expect(east[0].metadata.snapshot().length, 'the size of the state').toBeLessThan(stateBytes + 100)
})
