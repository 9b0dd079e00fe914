import { decodeProposal, encodeProposal, FEATURE_FLAG_NAMES } from '@warren/model'
import { expect, test, vi } from 'vitest'
import { declareQueue, Replica } from '../../../model/src/metadata.arbitrary.ts'
import { declarationLimitsFilter } from './declaration-limits.ts'

const parameter = (component: string, name: string) => ({
  kind: 'setParameter',
  component,
  vhost: '/',
  name,
  value: '{}',
})

/** One node, whose proposals are pending until `applyAll`. `refused` has the names of the refused objects. */
function nodeWith(limits: object) {
  const replica = new Replica()
  replica.do({ kind: 'bootstrap', clusterName: 'c', guestPasswordHash: 'hash', featureFlags: FEATURE_FLAG_NAMES })
  const { metadata } = replica
  const filter = declarationLimitsFilter({ allowsClassicQueues: true, ...limits }, { soon: (run) => run() })
  const pending: (() => () => void)[] = []
  const refused: string[] = []
  const propose = (command, done, countMax) =>
    pending.push(() => {
      const index = metadata.appliedIndex + 1
      const bytes = encodeProposal({ proposer: 'other', sequence: index, floor: 0, command, countMax })
      const { outcome } = metadata.apply(index, decodeProposal(bytes).value)
      return () => done(outcome)
    })
  return {
    refused,
    request(...commands) {
      for (const command of commands)
        filter(command, ({ ok }) => ok || refused.push(command.name), { metadata, propose })
    },
    /** Returns the functions that report the outcomes. */
    applyAll: () => pending.splice(0).map((apply) => apply()),
  }
}

const queues = (...names: string[]) => names.map((name) => declareQueue(name, { durable: true }))

test('concurrent requests to one node keep a limit', () => {
  const parametersMax = new Map([
    ['a', 1],
    ['b', 1],
  ])
  const node = nodeWith({ queuesMax: 2, parametersMax })
  node.request(...queues('q', 'q', 'r', 'q', 's'), parameter('a', 'a1'), parameter('b', 'b1'), parameter('b', 'b2'))
  for (const report of node.applyAll()) report()
  expect(node.refused).toEqual(['s', 'b2'])
})

test('a limit of more than 32 bits refuses nothing', () => {
  const node = nodeWith({ parametersMax: new Map([['a', 2 ** 32]]) })
  node.request(parameter('a', 'a1'))
  expect([node.applyAll().map((report) => report()).length, node.refused]).toEqual([1, []])
})

test('an imported policy with a denied feature is accepted again while it is unchanged', () => {
  const limits = { allowsMirroringPolicies: false }
  const replica = new Replica()
  replica.do({ kind: 'bootstrap', clusterName: 'c', guestPasswordHash: 'hash', featureFlags: FEATURE_FLAG_NAMES })
  const rule = { vhost: '/', name: 'ha', pattern: '', applyTo: 'all', priority: 0, definition: '{"ha-mode":"all"}' }
  const written = { kind: 'setPolicy', ...rule }
  const imported = { ...written, origin: { rabbitmqVersion: '3.13' } }
  replica.do(imported)
  const filter = declarationLimitsFilter(limits, { soon: (run) => run() })
  const isProposed = (command): boolean => {
    const propose = vi.fn()
    filter(command, () => {}, { metadata: replica.metadata, propose })
    return propose.mock.calls.length > 0
  }

  expect(isProposed(imported), 'the same file at the next start').toBe(true)
  expect(isProposed(written), 'the same policy from a tool').toBe(true)
  expect(isProposed({ ...imported, priority: 1 }), 'a changed policy').toBe(false)
})
