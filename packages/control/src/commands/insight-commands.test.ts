import type { Incarnation, UserName } from '@warren/kernel'
import { type ActionContext, clearParameter, runAction, setGlobalParameter } from '@warren/operations'
import { beforeEach, expect, test } from 'vitest'
import { IDS } from '../../test-support/fake-app.ts'
import { declareQueue, foundCluster, mirrorAll } from '../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../test-support/fake-node.ts'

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

test('a finding has a type beside its code, and a mute under either name is the same mute', async () => {
  declareQueue(node, 'q', { leader: 'b' })
  stopB()
  const finding = { type: 'queue_unavailable', code: 'not_served' }
  expect(await must('diagnosis', ['q'])).toMatchObject([finding])
  await must('mute_finding', ['queue_unavailable', 'q'])
  expect(await must('attention', [], { muted: true })).toMatchObject([finding])
  await must('unmute_finding', ['not_served', 'q'])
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

test('only an administrator can change a mute through its global parameter', async () => {
  const as = (tag: string): ActionContext => {
    const principal = { name: 'anna' as UserName, tags: [tag] }
    const user = { principal, isMonitor: false, seesVhost: () => false, refusalOf: () => undefined }
    return { node, app: node.running, user }
  }
  await must('mute_finding', ['node_down', 'rabbit@b'])
  const name = [...node.running.metadata.parameters()][0]?.name ?? ''
  const key = { component: '', vhost: '', name }
  const refused = { ok: false, error: { kind: 'rejected' } }

  expect(await runAction(as('policymaker'), clearParameter, key)).toMatchObject(refused)
  expect(await runAction(as('administrator'), clearParameter, key)).toMatchObject({ ok: true })
  expect(await runAction(as('policymaker'), setGlobalParameter, { name, value: 1 })).toMatchObject(refused)
  expect(await runAction(as('policymaker'), setGlobalParameter, { name: 'other', value: 1 })).toMatchObject({
    ok: true,
  })
})
