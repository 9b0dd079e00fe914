import { SILENT_LOG } from '@warren/kernel'
import { changeEntry, Metadata } from '@warren/model'
import { expect, test } from 'vitest'
import { addVhost, clusterAfter } from '../../../../model/src/builders.arbitrary.ts'
import { rememberChanges, restoreLostChanges } from './lost-changes.ts'

function apply(metadata, command) {
  const index = metadata.appliedIndex + 1
  const proposal = { proposer: 'n', sequence: index, floor: index - 1, command, origin: { atMs: index } }
  const { outcome } = metadata.apply(index, proposal)
  expect(outcome.ok).toBe(true)
  return outcome
}

/** The time is after every deletion of a vhost, so only the fork shows which vhost the purge was made in. */
function purge(name, vhost = '/') {
  const origin = { atMs: 1_000_000, messages: 1 }
  const entry = changeEntry({ action: 'purge', kind: 'queue', vhost, name }, origin, { node: 'n', serial: 1 })
  return { kind: 'recordChanges', entries: [entry] }
}

/** Forks a history after the `shared` commands, and returns the purges that the losing side then proposes. */
async function merge({ shared = [], won = [], lost = [] }) {
  const { metadata: winner } = clusterAfter([])
  for (const command of shared) apply(winner, command)
  const loser = Metadata.restore(winner.snapshot())
  const divergedAt = winner.appliedIndex + 1
  for (const command of won) apply(winner, command)
  for (const command of lost) apply(loser, command)

  const files = new Map()
  const disk = {
    readFile: async (name) => files.get(name),
    replaceFile: async (name, bytes) => files.set(name, bytes),
    remove: async (name) => files.delete(name),
  }
  const proposed = []
  const propose = (command, done) => {
    proposed.push(...command.entries)
    done(apply(winner, command))
  }
  expect(await rememberChanges(disk, loser, divergedAt)).toBe(true)
  await restoreLostChanges({ disk, metadata: { current: winner, propose }, broker: {}, log: SILENT_LOG })
  expect(files.size).toBe(0)
  return proposed.filter(({ action }) => action === 'purge')
}

test('only the entries after the fork are merged, and they are marked', async () => {
  expect(await merge({ shared: [purge('shared')], lost: [purge('lost')] })).toMatchObject([
    { name: 'lost', isOfLosingSide: true, isOfDeletedVhost: false },
  ])
})

const RECREATION = [{ kind: 'deleteVhost', name: 'v' }, addVhost('v')]

test.each([
  ['the winning side has recreated', true, { shared: [addVhost('v')], won: RECREATION, lost: [] }],
  ['the losing side has recreated', true, { shared: [addVhost('v')], lost: RECREATION }],
  ['was recreated before the fork', false, { shared: [addVhost('v'), ...RECREATION], lost: [] }],
  ['the losing side has created', false, { won: [addVhost('v')], lost: [addVhost('v')] }],
])('an entry of a vhost that %s is hidden from its users: %s', async (_, isOfDeletedVhost, sides) => {
  expect(await merge({ ...sides, lost: [...sides.lost, purge('q', 'v')] })).toMatchObject([{ isOfDeletedVhost }])
})
