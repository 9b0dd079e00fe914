import { expect, test } from 'vitest'
import { currentCluster, declareQueue, hare, mole, queueName } from '../metadata.arbitrary.ts'
import type { Command } from '../schema/command.ts'
import type { QueueRecord } from '../schema/record.ts'

function mergedRename({ uid }: QueueRecord, name: string, formerNames: readonly string[]): Command {
  const former = { names: formerNames.map(queueName), declarations: [], original: [], reorderedAt: 0 }
  const result = declareQueue(name, { former })
  const command = { kind: 'changeQueue', uid, name: result.name, arguments: [], forgets: false, result } as const
  return { kind: 'mergeDefinition', command, seen: [`rename ${uid}`], isRecreated: false, side: [] }
}

test('two merged renames swap the names of their queues', () => {
  const replica = currentCluster([hare, mole])
  const [a, b] = [replica.declareQueue('a'), replica.declareQueue('b')]
  replica.do(mergedRename(a, 'b', []))
  replica.do(mergedRename(b, 'a', []))
  expect([a, b].map(({ uid }) => replica.metadata.queueByUid(uid)?.name)).toEqual(['b', 'a'])
})

test('a queue keeps its name if the one that it wants would stay in use as a former name', () => {
  // Two losing sides renamed one queue each.
  const replica = currentCluster([hare, mole])
  const [a, b] = [replica.declareQueue('a'), replica.declareQueue('b')]
  replica.do(mergedRename(a, 'b', ['a']))
  replica.do(mergedRename(b, 'a', []))
  expect([a, b].map(({ uid }) => replica.metadata.queueByUid(uid)?.name)).toEqual(['a', 'b'])
})
