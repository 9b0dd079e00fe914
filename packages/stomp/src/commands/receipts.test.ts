import { expect, test, vi } from 'vitest'
import { Receipts } from './receipts.ts'

function start() {
  const sent = []
  const host = { frames: { receipt: (id) => sent.push(id) }, fail: vi.fn(), publishesSettled: vi.fn() }
  return { receipts: new Receipts(host), sent, host }
}

test.each([
  [4_096, 1],
  [128, 1_024],
])('%i waiting receipts of %i characters reach the limit until they are sent', (count, length) => {
  const { receipts } = start()
  receipts.publishing(undefined)
  for (let added = 1; added < count; added += 1) receipts.add('r'.repeat(length))
  expect(receipts.isFull).toBe(false)

  receipts.add('r'.repeat(length))
  expect(receipts.isFull).toBe(true)

  receipts.confirmed(1, true)
  expect(receipts.isFull).toBe(false)
})

test('confirms that waited for an earlier one no longer count once that one arrives', () => {
  const receipts = new Receipts({ publishesSettled() {} })
  receipts.publishing(undefined)
  for (let seqNo = 2; seqNo <= 65_537; seqNo += 1) {
    receipts.publishing(undefined)
    receipts.confirmed(seqNo, false)
  }
  expect(receipts.isFull).toBe(true)

  receipts.confirmed(1, false)

  expect(receipts.isFull).toBe(false)
})

test('STOMP-1: a rejected message without a receipt does not fail the receipts of later frames', () => {
  const { receipts, sent, host } = start()
  receipts.publishing(undefined)
  receipts.add('waiting')

  receipts.rejected(1)
  receipts.add('later')

  expect(sent).toEqual(['waiting', 'later'])
  expect(host.publishesSettled).toHaveBeenCalled()
})

test('STOMP-2: the error for a rejected message names the exceeded limit, and no receipt follows', () => {
  const { receipts, sent, host } = start()
  receipts.publishing('first')
  receipts.publishing('second')

  receipts.rejected(1, 'the storage limit')
  receipts.confirmed(2, false)

  expect(host.fail.mock.calls[0][0].message).toContain('the storage limit')
  expect(sent).toEqual([])
})
