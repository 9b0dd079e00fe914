import { ManualTime } from '@warren/fakes'
import { NodeMemory } from '@warren/resources'
import { expect, test } from 'vitest'
import { DisconnectHistory } from './disconnect-history.ts'

function open(countDevices = () => 0) {
  const account = new NodeMemory(new ManualTime()).open()
  const history = new DisconnectHistory(account, countDevices)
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

test('clients with a new id for each connection fill a small history', () => {
  const { history, record } = open()

  for (let number = 0; number < 10_000; number += 1) record(`c${number}`)

  expect([...history.all()].length).toBeLessThanOrEqual(2_001)
  expect(history.of('c9000'), 'the last thousand').toBeDefined()
})

test('a fleet that disconnects at once is remembered', () => {
  let connected = 10_000
  const { history, record } = open(() => connected)

  for (; connected > 0; connected -= 1) record(`c${connected}`)

  expect([...history.all()].length).toBe(10_000)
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
