import { NodeMemory } from '@warren/resources'
import { describe, expect, test, vi } from 'vitest'
import { messageOf } from '../../test-support/test-client.ts'
import { ABSENT, Transfer } from '../frames/delivery-frames.ts'
import { SettleMode } from './attach.ts'
import { Workspace } from './link-host.ts'
import { bodyValue, ReceivingLink, SECTIONS_BYTES_MAX } from './receiving-link.ts'

/** `grants` has the credit of each flow after the first, which grants `credit`. */
function start(receive = (receiver) => receiver.published()) {
  const grants = []
  const account = new NodeMemory().open()
  const session = {
    lease: (use) => account.lease(use),
    holdMessage: (lease, bytes) => void lease.grow(bytes),
    checkFits: () => undefined,
  }
  const host = {
    connection: { session, client: { record() {} }, broker: { services: { config: { messageBytesMax: 1_000 } } } },
    publishes: { register: () => 1, settle() {} },
    transactions: { fail() {} },
    sendFlow: ({ credit }) => grants.push(credit),
  }
  const attach = { initialDeliveryCount: 0, senderSettleMode: SettleMode.mixed }
  const link = { host, attach, isPublishing: true, onRelease() {}, accept() {}, fail: vi.fn() }
  const receiver = new ReceivingLink(link, undefined, { receive })
  link.endpoint = receiver

  const send = (count, fields = {}) => {
    const transfer = Object.assign(new Transfer(), { deliveryId: 0 }, fields)
    const buffer = Buffer.alloc(30)
    for (let sent = 0; sent < count; sent += 1) receiver.transfer(transfer, buffer, 20, 30)
  }
  return { receiver, link, session, account, send, credit: grants.pop(), grants }
}

test('credit is renewed when half of it is used', () => {
  const { send, credit, grants } = start()

  send(credit / 2 - 1)
  expect(grants).toEqual([])

  send(1)
  expect(grants).toEqual([credit])
})

test('credit is not renewed while as many messages are unconfirmed', () => {
  const { receiver, send, credit, grants } = start()

  send(credit)
  expect(grants).toEqual([credit])

  receiver.confirmed()
  expect(grants).toEqual([credit, credit])
})

test('a link that has ended gets no credit for a late confirm', () => {
  const { receiver, link, send, credit, grants } = start()
  send(credit)

  link.endpoint = undefined
  receiver.confirmed()

  expect(grants).toEqual([credit])
})

test('withheld credit stays at zero, even if the client exceeds it', () => {
  const { receiver, link, send, grants } = start()
  link.host.withholdsCredit = true

  receiver.creditWithheld()
  send(1)
  receiver.creditWithheld()

  expect(grants).toEqual([0])
  expect(receiver.credit).toBe(0)
})

test.each([
  [true, 1, true],
  [false, 1, false],
  [true, ABSENT, false],
])('after a frame with more=%s and transaction %i, isInTransaction is %s', (hasMore, transactionId, expected) => {
  const { receiver, send } = start()

  send(1, { hasMore, state: { transactionId } })

  expect(receiver.isInTransaction).toBe(expected)
})

test('an incomplete message is charged, and ends its link if the memory is refused', () => {
  const { link, session, account, send } = start()
  send(2, { hasMore: true })
  expect(account.bytesOf('input')).toBe(20)

  session.holdMessage = () => ({ kind: 'bufferLimit', max: 20 })
  send(1, { hasMore: true })

  expect(link.fail).toHaveBeenCalledWith(expect.objectContaining({ condition: 'resource-limit-exceeded' }))
})

test("a bug in the target is not reported as the message's fault", () => {
  const { send } = start(() => {
    throw new TypeError('bug')
  })

  expect(() => send(1)).toThrow('bug')
})

describe('the body of a request', () => {
  const bodyOf = (bytes, at = 0) =>
    bodyValue(new Workspace(), Buffer.concat([Buffer.alloc(at), bytes]), at, at + bytes.length)

  test.each([0, 50])('may fill the size limit, at position %i of its buffer', (at) => {
    const value = 'x'.repeat(SECTIONS_BYTES_MAX - 8) // The descriptor and the head of the string take 8 bytes.

    expect(bodyOf(messageOf({ value }), at).value).toBe(value)
  })

  test.each([
    ['0053', 'malformed message'],
    ['005377c00201ff', 'malformed request'],
  ])('%s is a %s', (hex, error) => {
    expect(() => bodyOf(Buffer.from(hex, 'hex'))).toThrow(error)
  })
})
