import { SeededRandom } from '@warren/kernel'
import { FEATURE_FLAG_NAMES, Metadata } from '@warren/model'
import { expect, test } from 'vitest'
import { peerOf } from '../../test-support/scripted-node.ts'
import { entryOf, foundedLog, snapshotOf } from '../../test-support/stored-log.ts'
import { addVhost } from '../../test-support/test-cluster.ts'
import { endOfHistory, isBlank, newContactsOf, raftNodeOf, whyNotForced } from './recovered-node.ts'

function compacted(log = foundedLog({ voters: 'ab' })) {
  return { ...log, entries: [], snapshot: snapshotOf(log.entries) }
}

test('stored entries that the snapshot covers are skipped', () => {
  const log = foundedLog({ commands: [addVhost('v')] })
  const node = raftNodeOf('a', { ...log, snapshot: snapshotOf(log.entries.slice(0, 2)) }, new SeededRandom(1))

  expect(node.firstIndex).toBe(3)
  expect(node.lastIndex).toBe(3)
})

test('a store with a snapshot or with entries is not blank', () => {
  expect(isBlank(compacted())).toBe(false)
  expect(isBlank(foundedLog())).toBe(false)
})

test('a contact that the snapshot lists is not new', () => {
  expect(newContactsOf(compacted(), [peerOf('b'), peerOf('c')])).toEqual(new Set(['c']))
})

test('a start can be forced from a snapshot alone', () => {
  expect(whyNotForced('a', true, compacted())).toBeUndefined()
})

test.each([
  ['no metadata', 'a', false, {}],
  [
    'standby member',
    's',
    true,
    { commands: [{ kind: 'addMember', ...peerOf('s'), role: 'disc', site: 'west', featureFlags: FEATURE_FLAG_NAMES }] },
  ],
])('a forced start is refused with the reason "%s"', (reason, id, hasMetadata, log) => {
  expect(whyNotForced(id, hasMetadata, foundedLog(log))).toContain(reason)
})

test('the end of the history has the unapplied commands before the first unreadable one', () => {
  const entries = [
    entryOf(1, addVhost('applied')),
    { index: 2, data: new Uint8Array(0) },
    entryOf(3, addVhost('new')),
    { index: 4, data: Uint8Array.of(255) },
    entryOf(5, addVhost('late')),
  ]

  expect([...endOfHistory(new Metadata(), 1, { entries }).vhosts()]).toMatchObject([{ name: 'new' }])
})
