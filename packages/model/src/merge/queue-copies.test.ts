import { expect, test } from 'vitest'
import { addUser, changeQueue, clusterAfter, deleteQueue, merged } from '../builders.arbitrary.ts'
import { queueUid } from '../history/lineage.ts'
import { declareQueue, mole } from '../metadata.arbitrary.ts'
import type { MergeDefinition } from '../schema/command.ts'
import type { QueueRecord } from '../schema/record.ts'
import { withDeclarations, withNamesFreedFirst, withOwnUids } from './queue-copies.ts'

/** A uid from a lineage that this side does not know. */
const FOREIGN = { uid: queueUid({ lineage: 7 }, 50) }

/** A cluster with the queue q, and the identifier of its declaration. */
function withQueue() {
  const replica = clusterAfter()
  const queue = replica.declareQueue('q')
  return { replica, queue, declaration: `${replica.name} ${replica.index}` }
}

function changeOf(queue: Pick<QueueRecord, 'uid'>, name: string, seen: readonly string[] = []): MergeDefinition {
  return { ...merged({ ...changeQueue(queue, name), result: declareQueue(name) }), seen }
}

test('a change lists the declaration of its queue only once', () => {
  const { replica, queue, declaration } = withQueue()
  const definitions = [changeOf(queue, 'r', [declaration])]

  expect(withDeclarations(replica.state, definitions)).toEqual(definitions)
})

test('a command other than a change is neither linked to a declaration nor readdressed', () => {
  const { replica, queue, declaration } = withQueue()
  const own = [merged({ kind: 'addReplica', uid: queue.uid, node: mole })]
  const foreign = [{ ...merged({ ...deleteQueue('r'), ...FOREIGN }), seen: [declaration] }]

  expect(withDeclarations(replica.state, own)).toEqual(own)
  expect(withOwnUids(replica.state, foreign)).toEqual(foreign)
})

test('the change of a queue from the shared history keeps its uid', () => {
  const { replica, declaration } = withQueue()
  const definitions = [changeOf(replica.declareQueue('other'), 'r', [declaration])]

  expect(withOwnUids(replica.state, definitions)).toEqual(definitions)
})

test('a change is addressed to the own copy, unless an earlier merge has recorded the other uid', () => {
  const { replica, queue, declaration } = withQueue()
  const definitions = [changeOf(FOREIGN, 'r', [declaration, 'lost 2'])]
  expect(withOwnUids(replica.state, definitions)).toMatchObject([{ command: { uid: queue.uid } }])

  replica.do(changeOf(FOREIGN, 'earlier', ['lost 1']))

  expect(withOwnUids(replica.state, definitions)).toEqual(definitions)
})

test('changes that wait for no name keep their order', () => {
  const { replica, queue } = withQueue()
  const definitions = [changeOf(queue, 'q'), changeOf(FOREIGN, 'free'), merged(addUser('ann'))]

  expect(withNamesFreedFirst(replica.state, definitions)).toEqual(definitions)
})
