import type { NodeName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { addVhost, TestCluster, type TestNode } from '../../test-support/test-cluster.ts'
import { quorumLossAdviceText } from './quorum-loss-advice.ts'

const c = 'rabbit@c' as NodeName

test.each([
  [['rabbit@a'], 1, c, "start rabbit@a, or, if it is permanently lost, run 'ctl -n rabbit@c force_boot'"],
  [['rabbit@a', 'rabbit@b'], 2, undefined, 'start rabbit@a and rabbit@b'],
  [
    ['rabbit@a', 'rabbit@b', 'rabbit@d'],
    1,
    c,
    "start 1 of rabbit@a, rabbit@b, rabbit@d, or, if they are permanently lost, run 'ctl -n rabbit@c force_boot'",
  ],
])('%j, of which %i have to start', (missing, needed, survivor, text) => {
  expect(quorumLossAdviceText(missing, needed, survivor)).toBe(text)
})

test('those who start without the last to stop name it, and which of them knows most', () => {
  const cluster = new TestCluster()
  const [a, b, third] = cluster.running('a', 'b', 'c') as readonly [TestNode, TestNode, TestNode]
  third.stop()
  expect(a.commit(addVhost('without c')).ok).toBe(true)
  b.stop()
  cluster.until(() => a.service.status().voters.length === 1, 'a decides alone')
  expect(a.commit(addVhost('without b')).ok).toBe(true)
  expect(a.service.status().quorumAdvice).toBeUndefined()
  a.crash()
  const starts = [b, third].map((node) => node.boot())
  const text = "start rabbit@a, or, if it is permanently lost, run 'ctl -n rabbit@b force_boot'"
  for (const { service } of [b, third])
    cluster.until(() => service.status().quorumAdvice === text, 'it says what helps')
  a.start()
  cluster.until(() => starts.every((started) => started()?.ok === true), 'they have started')
  cluster.run(1000)
  for (const { service } of [b, third]) expect(service.status().quorumAdvice).toBeUndefined()
})

test('of a node that runs with another version nobody is told to go on without it', () => {
  const cluster = new TestCluster()
  const [a, b, third] = cluster.running('a', 'b', 'c') as readonly [TestNode, TestNode, TestNode]
  for (const node of [a, b]) node.crash()
  const helpAfter = (reason: 'otherVersion' | 'refused') => (): string | undefined => {
    third.lanes?.listener?.onDisconnected(a.id, reason)
    return third.service.status().quorumAdvice
  }
  const text = 'rabbit@a runs with another version of Warren: stop all nodes, then start all of them with the same one'
  cluster.until(() => helpAfter('otherVersion')() === text, 'it says what helps')
  cluster.until(() => helpAfter('refused')()?.startsWith('start 1 of rabbit@a') === true, 'that one has stopped')
})
