import type { Incarnation } from '@warren/kernel'
import { beforeEach, expect, test } from 'vitest'
import { IDS } from '../../../test-support/fake-app.ts'
import { declareQueue, foundCluster, mirrorAll } from '../../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

let node: FakeNode
beforeEach(() => {
  node = new FakeNode('a')
  foundCluster(node)
})

async function must(command: string, args: readonly string[], options = {}): Promise<readonly unknown[]> {
  const { reply, rows } = await run(node, command, args, { options })
  expect(reply).toMatchObject({ kind: 'ok' })
  return rows
}

function stopB(): void {
  node.running.do({ kind: 'nodeDown', node: IDS.b, incarnation: 1 as Incarnation })
}

test('a finding can be muted and unmuted by a former name of its queue', async () => {
  declareQueue(node, 'old', { leader: 'b' })
  await must('change_queue', ['old'], { name: 'new' })
  stopB()
  await must('mute_finding', ['not_served', 'old'])
  expect(await must('attention', [], { muted: true })).toMatchObject([{ code: 'not_served', object: '/: new' }])
  await must('unmute_finding', ['not_served', 'old'])
  expect(await must('attention', [], { muted: true })).toEqual([])
})

test.each([false, true])('many missing replicas (muted: %s) do not hide an unavailable queue', async (isMuted) => {
  mirrorAll(node, '^mirrored')
  for (let number = 0; number < 510; number += 1) declareQueue(node, `mirrored-${number}`, { mirrors: ['b'] })
  declareQueue(node, 'single', { leader: 'b' })
  stopB()
  if (isMuted) await must('mute_finding', ['node_down', 'rabbit@b'])
  const [first] = await must('attention', [])
  expect(first).toMatchObject({ code: 'not_served', object: '/: single' })
})
