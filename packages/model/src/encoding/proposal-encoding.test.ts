import { expect, test } from 'vitest'
import { deleteQueue, guest, startLineage } from '../builders.arbitrary.ts'
import { warren } from '../generated/metadata.js'
import { declareExchange, declareQueue, hare, nodeDown } from '../metadata.arbitrary.ts'
import type { Command } from '../schema/command.ts'
import { decodeProposal, encodeProposal } from './proposal-encoding.ts'

const ENVELOPE = { proposer: 'p', sequence: 2, floor: 1 }

test.each<Command>([
  { kind: 'setMemberRole', id: hare, role: 'ram' },
  { kind: 'setMemberRole', id: hare, role: 'disc' },
  nodeDown(hare, 1),
  { ...nodeDown(hare, 1), planned: true, returns: 0 },
  { kind: 'connectionClosed', connection: 'c', queues: [3, 4] },
  { kind: 'transferLeader', uid: 3, to: hare },
  startLineage(hare),
  startLineage(hare, { takesOver: true, promotesSite: true, knownPromotions: 2 }),
  { kind: 'settleDefinitions', upTo: 3 },
  declareExchange('x', { user: guest }),
  declareQueue('q', { user: guest, quorumDefaults: { groupSize: 5 } }),
  declareQueue('q\uFFFD', { quorumDefaults: { priorities: 32 } }),
  { ...deleteQueue('q'), unusedMs: 5 },
  { kind: 'setStandbyVhosts', vhosts: undefined },
  { kind: 'beginSwitchover' },
  { kind: 'beginSwitchover', isForced: true },
  { kind: 'advanceSwitchover', begunAt: 3, step: 'cancel', reason: 'timeout' },
])('$kind is decoded with exactly the optional fields that it had (%#)', (command) => {
  const proposal = { ...ENVELOPE, command, countMax: 7 }

  expect(decodeProposal(encodeProposal(proposal))).toEqual({ ok: true, value: proposal })
})

test.each([
  ['an embedded message is missing', null],
  ['a number is out of range', { settleDefinitions: { upTo: 2 ** 60 } }],
  ['a field table cannot be decoded', { declareExchange: { arguments: Uint8Array.of(9) } }],
  ['a number of priorities is unknown', { declareQueue: { quorumDefaults: { priorities: 3 } } }],
  ['a step of a switchover is unknown', { advanceSwitchover: { step: 'jump' } }],
  ['the reason for cancelling a switchover is unknown', { advanceSwitchover: { step: 'cancel', reason: 'rain' } }],
])('a proposal is malformed if %s', (text, command) => {
  const bytes = warren.metadata.Proposal.encode({ ...ENVELOPE, command }).finish()

  expect(decodeProposal(bytes)).toEqual({
    ok: false,
    error: { kind: 'malformed', text: expect.stringMatching(`^${text}`) },
  })
})

test('a command of a newer version is unknown, not malformed', () => {
  const bytes = warren.metadata.Proposal.encode({ ...ENVELOPE, command: {} }).finish()

  expect(decodeProposal(bytes)).toMatchObject({ error: { kind: 'unknownCommand' } })
})
