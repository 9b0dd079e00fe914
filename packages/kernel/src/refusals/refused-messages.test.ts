import { expect, test } from 'vitest'
import { RefusalHistory } from './refusal-history.ts'

const DROP = { cause: 'maxLength', outcome: 'drop', queue: { vhost: '/', name: 'q' } }

function start() {
  const clock = { ms: 1_800_000_000_000, wallMs: () => clock.ms }
  const history = new RefusalHistory(clock)
  const refuse = (id, event = DROP, name = 'x') => {
    const address = Buffer.concat([0, 1].flatMap(() => [Buffer.of(name.length), Buffer.from(name)]))
    const source = Buffer.concat([address, Buffer.from(`${id}secret body`)])
    const [start, end] = [address.length, address.length + id.length]
    const ids = { messageIdStart: start, messageIdEnd: end, correlationIdStart: start, correlationIdEnd: end }
    history.add(event, true)?.add(source, 0, ids)
  }
  const kept = () => [...history.withMessages()].flatMap(({ messages }) => messages.list())
  return { clock, history, refuse, kept, ids: () => kept().map(({ messageId }) => String(messageId)) }
}

test('REFUSALS-4: an entry keeps only its latest messages, in order and without their bodies', () => {
  const { clock, refuse, ids } = start()
  const all = Array.from({ length: 5_000 }, (_, number) => `order-${number}`)
  for (const id of all) {
    clock.ms += 1
    refuse(id)
  }

  expect(ids().length).toBeGreaterThan(100)
  expect(ids().length).toBeLessThan(300)
  expect(ids()).toEqual(all.slice(-ids().length))
})

test('the longest names fit, and a longer id is cut', () => {
  const { clock, refuse, kept } = start()
  for (let count = 0; count < 10; count += 1) refuse('i'.repeat(1_000), DROP, 'n'.repeat(255))

  const [name, id] = ['n'.repeat(255), Buffer.alloc(255, 'i')]
  expect(kept().at(-1)).toEqual({ atMs: clock.ms, exchange: name, routingKey: name, messageId: id, correlationId: id })
})

test('a flood is counted in full, but only sampled', () => {
  const { clock, history, refuse, ids } = start()
  for (let number = 0; number < 10_000; number += 1) refuse(`flood-${number}`)
  clock.ms += 1
  refuse('later')

  expect(history.totalOf('maxLength')).toBe(10_001)
  expect(ids()).toHaveLength(65)
  expect(ids().at(-1)).toBe('later')
})

test('an event that only names a message is neither counted nor listed', () => {
  const { history, refuse, ids } = start()
  refuse('named', { ...DROP, count: 0 })

  expect(ids()).toEqual(['named'])
  expect([...history.entries()]).toEqual([])
  expect([...history.counts()]).toEqual([])
})
