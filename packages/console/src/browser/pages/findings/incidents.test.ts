import type { Finding } from '@warren/operations/types'
import { expect, test } from 'vitest'
import { incidentsOf } from './incidents.ts'

const ofQueue = (name: string, type: Finding['type'], facts: Finding['facts']): Finding => ({
  type,
  severity: type === 'queue_unavailable' ? 'error' : 'warning',
  object: { kind: 'queue', vhost: '/', name },
  since: null,
  facts,
})
const DOWN: Finding = {
  type: 'node_down',
  severity: 'warning',
  object: { kind: 'node', name: 'b' },
  since: 5,
  facts: {},
}
const QUEUES = [
  ofQueue('single', 'queue_unavailable', { missing: ['b'] }),
  ofQueue('mirrored', 'replicas_out_of_sync', { missing: ['b'] }),
  ofQueue('syncing', 'replicas_out_of_sync', { missing: [] }),
  ofQueue('idle', 'no_consumers', {}),
]
const summary = (findings: readonly Finding[]) =>
  incidentsOf(findings).map(({ cause, consequences }) =>
    [cause.object.name, cause.severity, ...consequences.map(({ object }) => object.name)].join(' '),
  )

test('a node that is down is one incident that contains the queues it affects', () => {
  expect(summary([...QUEUES, DOWN])).toEqual(['b error single mirrored', 'syncing warning', 'idle warning'])
  expect(incidentsOf([...QUEUES, DOWN])[0]?.cause.since).toBe(5)
  expect(summary([DOWN])).toEqual(['b warning'])
})

test('queues are grouped by node for a user who gets no node findings', () => {
  expect(summary(QUEUES)).toEqual(summary([...QUEUES, DOWN]))
})

test('a queue that is missing several nodes appears under each of them', () => {
  const findings = [ofQueue('orders', 'queue_unavailable', { missing: ['b', 'c'] })]
  expect(summary(findings)).toEqual(['b error orders', 'c error orders'])
})

test('a muted node that makes queues unavailable cannot be muted again', () => {
  const unavailable = ofQueue('single', 'queue_unavailable', { missing: ['b'] })
  expect(incidentsOf([unavailable, DOWN])).toMatchObject([{ canMute: true }])
  expect(incidentsOf([unavailable])).toMatchObject([{ cause: { severity: 'error' }, canMute: false }])
})
