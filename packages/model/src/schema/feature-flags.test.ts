import type { UserName } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { changeQueue, clusterAfter, guest, merged } from '../builders.arbitrary.ts'
import { decodeProposal, encodeProposal } from '../encoding/proposal-encoding.ts'
import {
  addMember,
  allFlagsExcept,
  declareExchange,
  declareQueue,
  hare,
  mole,
  nodeUp,
  queueName,
  Replica,
  vhost,
} from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'
import { disabledFlagOf } from '../validation/disabled-flag.ts'
import type { Command } from './command.ts'
import {
  declarer,
  exchangeDeclarer,
  FEATURE_FLAG_NAMES,
  FEDERATION,
  missingFeatureFlags,
  PORTABLE_QUEUE_CHANGES,
  QUEUE_MAINTENANCE,
  WARREN_0_4,
} from './feature-flags.ts'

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

  test("an exchange's internal queue has an owner only when every member records one", () => {
    const older = FEATURE_FLAG_NAMES.filter((name) => name !== 'exchange_declarers')
    const replica = founded(older)
    const ownerAfterDeclaring = (name: string): string | undefined => {
      const user = exchangeDeclarer(replica.metadata.featureFlags, 'ann' as UserName)
      replica.do(declareExchange(name, { type: 'x-recent-history', ...user }))
      const queue = Metadata.restore(replica.metadata.snapshot()).queue(vhost, queueName(`amq.recent-history.${name}`))
      expect(queue).toBeDefined()
      return queue?.declaredBy
    }
    replica.do({ ...nodeUp(hare, 1), featureFlags: FEATURE_FLAG_NAMES } as Command)
    replica.do({ ...addMember(mole), featureFlags: older } as Command)
    expect(replica.refuse(enable('exchange_declarers'))).toMatchObject({ kind: 'featureFlagUnsupported' })
    expect(ownerAfterDeclaring('mixed')).toBeUndefined()
    replica.do(up(FEATURE_FLAG_NAMES))
    replica.do(enable('exchange_declarers'))
    expect(ownerAfterDeclaring('upgraded')).toBe('ann')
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

test.each([
  [
    'former names',
    declareQueue('q', { former: { names: [], declarations: [], original: [], reorderedAt: 0 } }),
    PORTABLE_QUEUE_CHANGES,
  ],
  ['a merged change', merged(RENAME), PORTABLE_QUEUE_CHANGES],
  ['a delivery burst', changeQueue(RENAME, 'q', { 'x-max-delivery-burst': 1 }), WARREN_0_4],
  ['quorum defaults', { ...RENAME, quorumDefaults: { groupSize: 5 } }, WARREN_0_4],
  ['listed exclusive queues', { ...CLOSED, queues: [1] }, WARREN_0_4],
  ['a merged pause', merged({ kind: 'setQueuePaused', vhost, name: 'q', pausedAtMs: 1 }), QUEUE_MAINTENANCE],
])('a command with %s needs a flag of its own', (_, command, flag) => {
  expect(disabledFlagOf(command, new Set(allFlagsExcept(flag)))).toBe(flag.name)
  expect(disabledFlagOf(command, new Set(FEATURE_FLAG_NAMES))).toBeUndefined()
})

test.each([declareQueue('q'), RENAME, CLOSED, merged(declareQueue('q'))])(
  'a plain $kind needs only the flag of its kind',
  (command) => {
    expect(disabledFlagOf(command, new Set(['changed_queues', 'merged_definitions']))).toBeUndefined()
  },
)

test('the declaring user is omitted while older members may exist', () => {
  expect(declarer(new Set(), guest)).toEqual({})
})

test('a policy with an upstream needs the flag federation', () => {
  const command = setPolicy('p', '', { 'federation-upstream': 'u' })

  expect(clusterAfter([], allFlagsExcept(FEDERATION)).refuse(command).kind).toBe('featureFlagDisabled')
  expect([...clusterAfter([command]).metadata.policies(vhost)]).toHaveLength(1)
})
