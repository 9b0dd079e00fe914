import { NodeMemory } from '@warren/broker'
import { ManualTime } from '@warren/testkit/fakes'
import { expect, test } from 'vitest'
import { DisconnectHistory } from './disconnect-history.ts'

function open() {
  const account = new NodeMemory(new ManualTime()).open()
  const history = new DisconnectHistory(account)
  const record = (clientId: string, more = {}) =>
    history.record(clientId, { vhost: '/', clientId, user: 'u', connection: 'c', reason: 'old', ...more })
  return { history, record, charged: () => account.bytesOf('cache') }
}

test.each(['vhost', 'clientId', 'user', 'connection', 'reason'])('the charge for an entry covers its %s', (field) => {
  const { record, charged } = open()
  record('a', { [field]: '' })
  const bytes = charged()

  record('a', { [field]: 'x'.repeat(100) })

  expect(charged()).toBeGreaterThanOrEqual(bytes + 100)
})

test.each([false, true])("a disconnect replaces the client's previous one (in the older generation: %s)", (isOlder) => {
  const { history, record, charged } = open()
  record('a')
  const bytes = charged()
  if (isOlder) history.reclaim()

  record('a', { reason: 'new' })

  expect([...history.all()]).toMatchObject([{ reason: 'new' }])
  expect(charged()).toBe(bytes)
})

test('reclaiming memory drops only the older entries', () => {
  const { history, record, charged } = open()
  record('a')
  history.reclaim()
  record('b')
  const bytes = charged()

  history.reclaim()

  expect([...history.all()]).toMatchObject([{ clientId: 'b' }])
  expect(charged()).toBe(bytes / 2)
})
