import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { CountingLog } from '../../test-support/counting-log.ts'
import { FakeAccount, mqttContent } from '../../test-support/fake-node.ts'
import { OfferedMessage } from './offered-message.ts'
import { NodeWaitingMessages } from './waiting-messages.ts'

const NO_IDS = []

function open() {
  const [log, account, time] = [new CountingLog(), new FakeAccount(), new ManualTime()]
  const node = new NodeWaitingMessages(log, time, account)
  const offered = new OfferedMessage(false, log)
  const content = mqttContent('t')
  const offer = (ttlLeftMs?: number) => offered.take(content, 0, content.length, ttlLeftMs)
  const hold = ({ qos = 1, retain = false, subscriptionIds = NO_IDS, origin = undefined } = {}) =>
    node.of('/').holdOffered(offered, qos, retain, subscriptionIds, origin, false)
  offer()
  return { log, account, time, waiting: node.of('/'), offer, hold }
}

test('clients with the same terms share one body, until the last of them releases it', () => {
  const { log, account, waiting, hold } = open()
  const [first, second] = [hold(), hold()]
  expect(log.held).toEqual([first.position])

  waiting.release(first)
  expect(log.held).toEqual([second.position])

  waiting.release(second)
  expect(log.held).toEqual([])
  expect(account.bytes).toBe(0)
})

test('a further client of a message is charged less than the first', () => {
  const { account, hold } = open()
  hold()
  const firstBytes = account.bytes

  hold()

  expect(account.bytes).toBeGreaterThan(firstBytes)
  expect(account.bytes).toBeLessThan(2 * firstBytes)
})

test('backlogs are refused once another message does not fit the memory limit', () => {
  const { account, waiting, hold } = open()
  hold()

  account.spareBytes = account.bytes - 1

  expect(waiting.refusal).toMatchObject({ kind: 'memoryLimit', use: 'backlog' })
})

test.each([{ retain: true }, { subscriptionIds: [7] }, { origin: { index: 3 } }])(
  'a second client keeps its own terms: %j',
  (terms) => {
    const { hold } = open()
    hold()

    expect(hold(terms)).toMatchObject(terms)
  },
)

test('a body that its first client has released is stored again for the next', () => {
  const { log, waiting, hold } = open()
  waiting.release(hold())

  const { position } = hold()

  expect(log.held).toEqual([position])
})

test('a body that is in the log already outlasts the reference of its queue', () => {
  const { log, offer, hold } = open()
  const position = log.beginMessage()
  log.positionOfLocated = () => position
  offer()

  hold()
  log.release(position)

  expect(log.held).toEqual([position])
})

test.each([0, 1, 2])('the next message of QoS %i has its own body and expiry', (qos) => {
  const { time, offer, hold } = open()
  const first = hold({ qos })

  offer(500)
  const second = hold({ qos })

  expect(second.position).not.toBe(first.position)
  expect(second.expiresAtMs).toBe(time.nowMs() + 500)
})
