import { fail, ok } from '@warren/kernel'
import { encodeProposal } from '@warren/model'
import { expect, test, vi } from 'vitest'
import { CHANGED, ScriptedNode, UNAVAILABLE } from '../../test-support/scripted-node.ts'
import { addVhost } from '../../test-support/test-cluster.ts'
import { encodeLostDefinitions, mergeLostDefinitions } from './lost-definitions.ts'

const ORIGIN = { lineages: [{ lineage: 3, since: 4 }], appliedIndex: 9, formerPasswords: [['guest', ['hash']]] }
const definitionOf = (command) => ({ kind: 'mergeDefinition', command, seen: [], isRecreated: false, side: [] })
const VHOST = definitionOf(addVhost('v'))

function saved(origin, definitions = [VHOST, VHOST]) {
  return encodeLostDefinitions({ recentDefinitions: () => definitions, mergeOrigin: () => origin })
}

/** `plan` is the result of `Metadata.prepareMerge`. `settle` answers the pending proposals, and returns their kinds. */
function merging(plan, { bytes = new Uint8Array(0), isOver = () => false } = {}) {
  const { time, log, proposals, replica } = new ScriptedNode()
  const prepareMerge = vi.fn(() => ({ proposed: [], revocations: [], records: [], skipped: [], ...plan }))
  const access = { current: { prepareMerge }, propose: replica.propose }
  const results = []
  mergeLostDefinitions({ access, bytes, timers: time, log, isOver }, (result) => results.push(result))

  const settle = (outcome = CHANGED) => {
    const pending = proposals.splice(0)
    for (const { done } of pending) done(outcome)
    time.advance(0)
    return pending.map(({ command }) => command.command.kind)
  }
  return { log, prepareMerge, results, settle }
}

test('saved definitions are read back with their origin', () => {
  const { prepareMerge, log } = merging({}, { bytes: saved(ORIGIN) })

  expect(prepareMerge.mock.calls[0]).toMatchObject([[VHOST, VHOST], ORIGIN])
  expect(log.lines).toEqual([])
})

test('the file of an older version has no origin', () => {
  const proposal = encodeProposal({ proposer: '', sequence: 0, floor: 0, command: VHOST })
  const { prepareMerge } = merging({}, { bytes: Uint8Array.of(0, 0, 0, proposal.length, ...proposal) })

  expect(prepareMerge.mock.calls[0]).toMatchObject([[VHOST], undefined])
})

test.each([
  ['a truncated length', () => saved(ORIGIN).subarray(0, 3)],
  ['a truncated definition', () => saved(ORIGIN).subarray(0, -1)],
  ['another kind of command', () => saved(ORIGIN, [addVhost('v')])],
  ['invalid lineages', () => saved({ ...ORIGIN, lineages: 1 })],
  ['an invalid index', () => saved({ ...ORIGIN, appliedIndex: '9' })],
  ['no list of passwords', () => saved({ ...ORIGIN, formerPasswords: 1 })],
  ['invalid passwords', () => saved({ ...ORIGIN, formerPasswords: [['guest']] })],
])('a file with %s is logged, and nothing of it is merged', (_, read) => {
  const { prepareMerge, log } = merging({}, { bytes: read() })

  expect(prepareMerge).toHaveBeenCalledWith([], undefined)
  expect(log.matching('cannot be read')).toHaveLength(1)
})

test('changes are proposed in the order of their dependencies', () => {
  const waves = [
    ['deleteQueue', 'clearPermissions', 'changeQueue'],
    ['addVhost'],
    ['setPolicy'],
    ['unbind'],
    ['declareExchange'],
    ['declareQueue', 'setPermissions', 'setTopicPermissions'],
    ['bind'],
    ['setQueuePaused'],
  ]
  const { settle, results } = merging({
    proposed: waves
      .toReversed()
      .flat()
      .map((kind) => definitionOf({ kind })),
  })

  expect(waves.map(() => settle())).toEqual(waves)
  expect(results).toEqual([{ kind: 'merged', changed: 12 }])
})

test.each([
  ['have no effect', ok({ changed: false }), 0],
  ['are refused', fail({ kind: 'vhostNotFound' }), 2],
  ['need another feature flag', fail({ kind: 'featureFlagDisabled', flag: 'other' }), 2],
])('a merge completes although its changes %s', (_, outcome, warnings) => {
  const { settle, results, log } = merging({ proposed: [VHOST, VHOST] })
  settle(outcome)

  expect(results).toEqual([{ kind: 'merged', changed: 0 }])
  expect(log.lines).toHaveLength(warnings)
})

test('a large merge proposes no further changes once the quorum is lost', () => {
  const { settle, results } = merging({ proposed: Array(1000).fill(VHOST) })

  expect(settle(UNAVAILABLE).length).toBeLessThan(1000)
  expect(results).toMatchObject([{ kind: 'unavailable' }])
})

test('an aborted start proposes nothing', () => {
  const { settle } = merging({ proposed: [definitionOf({ kind: 'deleteQueue' })] }, { isOver: () => true })

  expect(settle()).toEqual([])
})

test('a revocation that is always overtaken is repeated ten times (MERGE-2)', () => {
  const { settle, results } = merging({ revocations: [definitionOf({ kind: 'clearPermissions' })] })

  expect(Array.from({ length: 20 }, () => settle()).flat()).toHaveLength(10)
  expect(results).toMatchObject([{ kind: 'merged' }])
})

test.each([
  ['revocations', 'both sides'],
  ['skipped', 'newer definitions'],
])('the list of %s is logged without secrets', (list, text) => {
  const commands = [
    { kind: 'addUser', name: 'ann', passwordHash: 'secret' },
    { kind: 'clearPermissions', user: 'bob' },
  ]
  const { log } = merging({ [list]: commands.map(definitionOf) })

  expect(log.matching(text)[0].changes).toEqual([
    { kind: 'addUser', name: 'ann' },
    { kind: 'clearPermissions', name: 'bob' },
  ])
})
