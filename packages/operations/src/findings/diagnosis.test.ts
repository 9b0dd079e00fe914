import { fail, ok } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { expect, test } from 'vitest'
import type { Place } from '../node/node-control.ts'
import { clusterFindings, diagnoseQueue } from './diagnosis.ts'

const QUEUE = {
  uid: 1,
  vhost: '/',
  name: 'q',
  leader: 'b',
  state: 'running',
  settings: { type: 'classic' },
  mirrors: [],
  syncSet: ['b'],
  quorum: [],
}
const OBJECT = { kind: 'queue', vhost: '/', name: 'q' }
const FINDINGS = [
  {
    code: 'no_consumers',
    severity: 'warning',
    object: OBJECT,
    facts: { last_consumer: { channel: 'c', user: 'amy' } },
  },
  { code: 'stuck', severity: 'error', object: OBJECT, facts: {} },
]
const MEMBERS = [{ id: 'b', name: 'b', running: true }]
const HOLDERS = ['amy', 'bob'].map((user) => ({ user, channel: user, consumer_tag: '', messages: 1, held_ms: 1 }))

/** A node that asks the queue's leader, `b`, for everything. */
const PLACE = {
  node: { id: 'a' },
  app: {
    metadata: {
      members: () => MEMBERS,
      allMembers: () => MEMBERS,
      vhosts: () => [],
      queues: () => [],
      parameters: () => [],
    },
    askPeer: async (_id: string, { kind }: { kind: string }) =>
      ok({ heldByConsumer: HOLDERS, workerFindings: [] }[kind] ?? FINDINGS),
  },
} as unknown as Place

test.each([
  ['amy', 'bob'],
  ['bob', 'amy'],
])('findings for %s name no consumer of %s', async (own, other) => {
  const seesUser = (user: string): boolean => user === own
  const diagnosis = JSON.stringify(await diagnoseQueue(PLACE, QUEUE as unknown as QueueRecord, seesUser))
  expect(diagnosis).toContain(`"user":"${own}"`)
  expect(diagnosis).not.toContain(other)
  const attention = JSON.stringify(await clusterFindings(PLACE, { sees: () => true, isWhole: false, seesUser }))
  expect(attention.includes('amy')).toBe(own === 'amy')
})

test('a node that does not respond is asked briefly about workers, and the other findings remain', async () => {
  const timeouts = []
  const askPeer = async (_id, { kind }, timeoutMs) => {
    if (kind !== 'workerFindings') return ok(FINDINGS.slice(0, 1))
    timeouts.push(timeoutMs)
    return fail({ kind: 'unavailable', text: "unknown query 'workerFindings'" })
  }
  const app = { ...PLACE.app, metadata: { ...PLACE.app.metadata, member: () => MEMBERS[0] }, askPeer }
  const found = await diagnoseQueue({ ...PLACE, app }, QUEUE as unknown as QueueRecord)
  expect(found).toMatchObject({ value: [{ type: 'no_consumers' }] })
  expect(timeouts).toEqual([2000])
})

test('a paused queue without a backlog is diagnosed as paused first', async () => {
  const steady = { code: 'steady', severity: 'info', object: OBJECT, facts: {} }
  const place = {
    ...PLACE,
    app: { ...PLACE.app, askPeer: async (_id, { kind }) => ok(kind === 'findings' ? [steady] : []) },
  }
  const found = await diagnoseQueue(place, { ...QUEUE, pausedAtMs: 1 } as unknown as QueueRecord)
  expect(found).toMatchObject({ value: [{ type: 'paused' }, { type: 'steady' }] })
})

test('a code from another node is listed with its standard type', async () => {
  const sent = { code: 'in_circles', severity: 'warning', object: OBJECT, since: null, facts: {} }
  const place = { ...PLACE, app: { ...PLACE.app, askPeer: async () => ok([sent]) } }
  const found = await clusterFindings(place, { sees: () => true, isWhole: false })
  expect(JSON.stringify(found)).toBe(JSON.stringify([{ ...sent, type: 'redelivery_loop' }]))
})

test('a stuck queue lists its consumers under the standard and the former names', async () => {
  const found = await diagnoseQueue(PLACE, QUEUE as unknown as QueueRecord)
  const consumers = HOLDERS.map((one) => ({ ...one, unacked_ms: 1 }))
  const stuck = found.ok && found.value.find(({ type }) => type === 'stuck')
  expect(stuck).toMatchObject({ facts: { unacked_by_consumer: consumers, holders: consumers } })
})
