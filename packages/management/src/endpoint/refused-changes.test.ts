import { changeEntry, changeFacts } from '@warren/model'
import { runOnQueue, truncateStream, unavailable } from '@warren/operations'
import { describe, expect, test } from 'vitest'
import { definedNode, queue, recordOf } from '../../../operations/test-support/defined-node.ts'
import { asUser } from '../messaging/http-session.ts'
import { RESOURCES } from '../route-table.ts'
import { accepted } from './action-endpoint.ts'
import { ROUTE_CHANGES, recordRefusedChange } from './refused-changes.ts'

test('every described change belongs to a route', () => {
  const routes = Object.entries(RESOURCES).flatMap(([path, resource]) =>
    Object.keys(resource).map((method) => `${method} ${path}`),
  )
  expect(Object.keys(ROUTE_CHANGES).filter((route) => !routes.includes(route))).toEqual([])
})

describe('the outcome of a change that gets status 503', () => {
  async function outcomesOf(request, state = {}) {
    const place = definedNode({ queues: [queue('q', { 'x-queue-type': 'stream' })] })
    const outcomes = []
    const report = (subject, _initiator, error) =>
      outcomes.push(changeFacts(changeEntry(subject, { atMs: 0 }, { node: 'rabbit@a', serial: 1, error })).outcome)
    Object.assign(place.app, state, { changes: { report } })
    const call = { ...place, caller: {}, parameters: { name: 'q' }, intent: { kind: 'run' } }

    const error = await request(call).catch((thrown) => thrown)
    expect(error).toMatchObject({ status: 503 })
    recordRefusedChange(call, 'DELETE /queues/:vhost/:name/contents', error)
    return outcomes
  }
  const throughSession = (call) => asUser(call, async () => {})

  test('is a refusal if a standby node does not run the action', async () => {
    const truncate = async (call) => accepted(await runOnQueue(call, truncateStream, recordOf(call, 'q'), {}))
    expect(await outcomesOf(truncate, { isStandby: true })).toEqual(['refused'])
  })

  test('is a refusal if a standby node opens no session', async () => {
    expect(await outcomesOf(throughSession, { isStandby: true })).toEqual(['refused'])
  })

  test('is a refusal if a paused node opens no session', async () => {
    expect(await outcomesOf(throughSession)).toEqual(['refused'])
  })

  test('is unknown if another node did not respond', async () => {
    expect(await outcomesOf(async () => accepted(unavailable('node rabbit@b did not answer')))).toEqual(['unknown'])
  })
})
