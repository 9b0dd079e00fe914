import { describe, expect, test } from 'vitest'
import { changeQueue, clusterAfter, merged } from '../builders.arbitrary.ts'
import { decodeProposal, encodeProposal } from '../encoding/proposal-encoding.ts'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import { addMember, allFlagsExcept, declareQueue, hare, mole, nodeUp, Replica, vhost } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'
import type { Command } from '../schema/command.ts'
import { disabledFlagOf } from '../validation/disabled-flag.ts'
import { FEATURE_FLAG_NAMES, missingFeatureFlags, PREVIOUS_RELEASE, REQUIRED_FLAG_NAMES } from './flag-table.ts'

function founded(featureFlags: readonly string[]): Replica {
  const replica = new Replica()
  replica.do({ ...addMember(hare), featureFlags } as Command)
  replica.do({ kind: 'bootstrap', clusterName: 'c', guestPasswordHash: 'h', featureFlags })
  return replica
}
const enable = (name: string): Command => ({ kind: 'enableFeatureFlag', name })
const up = (featureFlags?: readonly string[]): Command =>
  featureFlags === undefined ? nodeUp(mole, 1) : ({ ...nodeUp(mole, 1), featureFlags } as Command)

describe('feature flags', () => {
  test('a new cluster has those of its founder, also after a snapshot', () => {
    const replica = founded(['one', 'two'])
    expect([...replica.metadata.featureFlags]).toEqual(['one', 'two'])
    const restored = Metadata.restore(replica.metadata.snapshot())
    expect([...restored.featureFlags]).toEqual(['one', 'two'])
    expect(restored.hash()).toBe(replica.metadata.hash())
    expect(restored.member(hare)?.featureFlags).toEqual(['one', 'two'])
  })

  test('one can be enabled when every member supports it, those that are down too', () => {
    const replica = founded([])
    replica.do({ ...addMember(mole), featureFlags: ['new'] } as Command)
    expect(replica.refuse(enable('new'))).toMatchObject({ kind: 'featureFlagUnsupported', flag: 'new' })
    replica.do({ ...nodeUp(hare, 1), featureFlags: ['new'] } as Command)
    expect(replica.do(enable('new'))).toMatchObject({ changed: true })
    expect(replica.do(enable('new'))).toMatchObject({ changed: false })
    expect(replica.refuse(enable('unheard-of'))).toMatchObject({ kind: 'featureFlagUnsupported' })
  })

  test('all can be enabled for the named members, whatever their records list, but not beside another member', () => {
    const replica = founded([])
    const all = { kind: 'enableAllFeatureFlags', names: ['one', 'two'], nodes: [hare] } as const
    replica.do({ ...addMember(mole), featureFlags: ['one'] })
    expect(replica.refuse(all)).toMatchObject({ kind: 'featureFlagUnsupported' })
    replica.do({ ...all, nodes: [hare, mole] })
    expect([...replica.metadata.featureFlags]).toEqual(['one', 'two'])
    expect(replica.metadata.member(mole)?.featureFlags, 'the record still describes the last run').toEqual(['one'])
  })

  test('the required ones are those of the previous release', () => {
    expect(REQUIRED_FLAG_NAMES.at(-1)).toBe(`warren_${PREVIOUS_RELEASE}`)
    expect(FEATURE_FLAG_NAMES.length - REQUIRED_FLAG_NAMES.length, 'a release adds one flag').toBe(1)
  })

  test('a node without an enabled one does not come up', () => {
    const replica = founded(['one'])
    replica.do(addMember(mole))
    const refusal = { kind: 'featureFlagsMissing', flags: ['one'] }
    expect(replica.refuse(up())).toMatchObject(refusal)
    expect(replica.refuse(up(['two']))).toMatchObject(refusal)
    expect(replica.do(up(['two', 'one']))).toMatchObject({ changed: true })
  })

  test('a command of a flag cannot be read by software without it', () => {
    const command = { kind: 'renameMember', id: hare, name: 'rabbit@new' } as Command
    const bytes = encodeProposal({ proposer: 'p', sequence: 1, floor: 0, command })
    expect(decodeProposal(bytes).ok).toBe(true)
    expect(decodeProposal(bytes, ['cluster_member_rename']).ok).toBe(true)
    expect(decodeProposal(bytes, ['forced_lineage'])).toMatchObject({ ok: false, error: { kind: 'unknownCommand' } })
  })

  test('a command of a flag waits for it; others do not', () => {
    const rename = { kind: 'renameMember', id: hare, name: 'rabbit@new' } as Command
    expect(disabledFlagOf(rename, new Set())).toBe('cluster_member_rename')
    expect(disabledFlagOf(rename, new Set(FEATURE_FLAG_NAMES))).toBeUndefined()
    expect(disabledFlagOf(enable('one'), new Set())).toBeUndefined()
    expect(missingFeatureFlags(['one', 'two'], ['two'])).toEqual(['one'])
  })
})

const RENAME = changeQueue({ uid: 1 }, 'q')
const CLOSED = { kind: 'connectionClosed', connection: 'c' } as const

test.each([declareQueue('q'), RENAME, CLOSED, merged(declareQueue('q'))])(
  'a plain $kind needs only the flag of its kind',
  (command) => {
    expect(disabledFlagOf(command, new Set(['changed_queues', 'merged_definitions']))).toBeUndefined()
  },
)

test('a policy with an upstream needs the flag federation', () => {
  const command = setPolicy('p', '', { 'federation-upstream': 'u' })

  expect(clusterAfter([], allFlagsExcept(oldFlag('federation'))).refuse(command).kind).toBe('featureFlagDisabled')
  expect([...clusterAfter([command]).metadata.policies(vhost)]).toHaveLength(1)
})
