import { longstr } from '@warren/codec'
import type { NodeId, PolicyName } from '@warren/kernel'
import * as fc from 'fast-check'
import { describe, expect, test, vi } from 'vitest'
import { queueSettings } from '../arguments/queue-settings.ts'
import { hare, mirroredCluster, mole, nodeDown, nodeUp, table, vhost, vole } from '../metadata.arbitrary.ts'
import type { QueueRecord, ReplicaMove } from '../schema/record.ts'
import { AlikeQueues } from './alike-queues.ts'
import { Change } from './change.ts'
import { ALL, placedQueue } from './placement.arbitrary.ts'

const NODES = [hare, mole, vole, 'wolf-id' as NodeId]
const QUORUM = table({ 'x-queue-type': longstr('quorum') })
const POLICIES = {
  all: { 'ha-mode': 'all' },
  two: { 'ha-mode': 'exactly', 'ha-params': 2 },
  three: { 'ha-mode': 'exactly', 'ha-params': 3, 'ha-promote-on-failure': 'always' },
}
const anyNode = fc.constantFrom(...NODES)
const anyQueue = fc.record({
  kind: fc.constantFrom('quorum', ...Object.keys(POLICIES)),
  leader: anyNode,
  durable: fc.boolean(),
})
/** Declares three queues, stops or starts a node, or synchronises every second queue's mirrors. */
const anyStep = fc.oneof(anyQueue, anyNode, fc.constant('sync' as const))
type Step = typeof anyStep extends fc.Arbitrary<infer Value> ? Value : never

/** Returns the queues after each step. */
function historyOf(steps: readonly Step[]): readonly (readonly QueueRecord[])[] {
  const replica = mirroredCluster(...NODES)
  for (const [name, definition] of Object.entries(POLICIES)) {
    const policy = {
      vhost,
      name: name as PolicyName,
      pattern: `^${name}`,
      applyTo: 'queues',
      priority: 0,
      definition: JSON.stringify(definition),
    } as const
    replica.do({ kind: 'setPolicy', ...policy })
  }
  return steps.map((step, at) => {
    if (step === 'sync') {
      for (const { uid, epoch, mirrors, mirrorsChangedAt } of [...replica.metadata.queues()].filter(
        (_, i) => i % 2 === 0,
      ))
        for (const node of mirrors) replica.apply({ kind: 'growSyncSet', uid, epoch, node, mirrorsChangedAt })
    } else if (typeof step === 'string') {
      const { running, incarnation } = replica.metadata.member(step) ?? expect.unreachable()
      replica.do(running && at % 4 > 0 ? nodeDown(step, incarnation) : nodeUp(step, incarnation + 1))
    } else if (replica.metadata.member(step.leader)?.running === true) {
      const facts = step.kind === 'quorum' ? { arguments: QUORUM } : { durable: step.durable }
      for (let i = 0; i < 3; i += 1) replica.declareQueue(`${step.kind}-${at}-${i}`, { leader: step.leader, ...facts })
    }
    return [...replica.metadata.queues()]
  })
}

test('a queue gets the same placement from a queue that is placed alike as it would compute itself', async () => {
  await fc.assert(
    fc.property(fc.array(anyStep, { minLength: 10, maxLength: 25 }), (steps) => {
      const shared = historyOf(steps)
      const repeat = vi.spyOn(AlikeQueues.prototype, 'repeat').mockReturnValue(false)
      try {
        expect(shared).toEqual(historyOf(steps))
      } finally {
        repeat.mockRestore()
      }
    }),
  )
})

test('queues that fail over alike share the lists of their placement', () => {
  const replica = mirroredCluster(hare, mole, vole)
  for (const name of ['a', 'b']) replica.declareQueue(name, { leader: hare, arguments: QUORUM })
  replica.do(nodeDown(hare, 1))
  expect(replica.queue('b')).toMatchObject({ leader: mole, syncSet: [mole, vole] })
  expect(replica.queue('b')?.syncSet).toBe(replica.queue('a')?.syncSet)
})

describe('the placement after a failover from a to b', () => {
  const EPOCH = { epoch: 2, begunAt: 5, leader: 'a' }

  function afterFailover(result: Partial<QueueRecord> = {}, move?: ReplicaMove) {
    const { replica, queue } = placedQueue({ ...ALL, mirrors: 'bc', syncSet: 'abc', epochs: [EPOCH], move })
    const twin = { ...queue, uid: replica.declareQueue('twin', { leader: 'a' }).uid, name: 'twin' }
    const target = new Change(replica.state, replica.index + 1)
    const alike = new AlikeQueues(target)
    target.putQueue({ ...queue, leader: 'b', mirrors: ['c', 'a'], mirrorsChangedAt: target.index, ...result })
    alike.remember(queue)
    return { replica, alike, twin }
  }

  test('is reused for a queue with an equal placement', () => {
    const { replica, alike, twin } = afterFailover()

    expect(alike.repeat({ ...twin, mirrors: ['b', 'c'], epochs: [{ ...EPOCH }] })).toBe(true)
    expect(replica.queue('twin')).toMatchObject({ leader: 'b', mirrors: ['c', 'a'] })
  })

  test.each([
    ['settings', queueSettings([], undefined, false)],
    ['leader', 'd'],
    ['epoch', 9],
    ['state', 'down'],
    ['durable', false],
    ['isForming', true],
    ['isGrowing', true],
    ['move', { from: 'b', to: 'c' }],
    ['standby', 'w'],
    ['mirrors', ['c', 'b']],
    ['syncSet', ['a', 'c']],
    ['parted', ['d']],
    ['quorum', ['a']],
    ['epochs', [{ ...EPOCH, begunAt: 6 }]],
    ['epochs', [{ ...EPOCH, leader: 'b' }]],
  ])('is not reused for a queue that differs in %s (%#)', (field, value) => {
    const { alike, twin } = afterFailover()

    expect(alike.repeat({ ...twin, [field]: value })).toBe(false)
  })

  test.each([
    ['drops a mirror', { mirrors: ['c'] }, undefined],
    ['has a new mirror', { mirrors: ['c', 'd'] }, undefined],
    ['has a new replica as its leader', { leader: 'd' }, undefined],
    ['has an index of an earlier command', { mirrorsChangedAt: 1 }, undefined],
    ['interrupts a move', {}, { from: 'b', to: 'c' }],
  ])('is not reused if it %s', (_, result, move) => {
    const { alike, twin } = afterFailover(result, move)

    expect(alike.repeat(twin)).toBe(false)
  })
})
