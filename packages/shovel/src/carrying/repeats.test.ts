import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ONE_QUEUE, Repeats } from './repeats.ts'

test('each publish is known by its delivery, however often and in whatever order others are refused', async () => {
  const step = fc.tuple(fc.constantFrom('plain', 'kept', 'confirm', 'refuse', 'repeat', 'restart'), fc.nat())
  const property = fc.property(fc.array(step, { maxLength: 200, size: 'max' }), (steps) => {
    const repeats = new Repeats()
    const open = new Map<number, number>()
    let [lastTag, published] = [0, 0]
    const publish = (tag: number): void => {
      published += 1
      open.set(published, tag)
    }
    for (const [kind, choice] of steps) {
      const number = [...open.keys()][choice % open.size]
      if (kind === 'plain' || kind === 'kept') {
        lastTag += 1
        publish(lastTag)
        if (kind === 'kept') repeats.keep(lastTag, Buffer.from(String(lastTag)))
      } else if (kind === 'repeat') for (const frames of repeats.repeat(lastTag)) publish(Number(frames.toString()))
      else if (kind === 'restart') {
        repeats.restart(lastTag)
        open.clear()
        published = 0
      } else if (number !== undefined) {
        if (kind === 'refuse' && repeats.has(number)) repeats.refuse(number)
        else repeats.confirm(number)
        open.delete(number)
        repeats.forget(Math.min(published + 1, ...open.keys()) - 1)
      }
      const tagOf = (one: number): number => (repeats.isIdle ? one - repeats.count : repeats.tagOf(one))
      expect([...open.keys()].map(tagOf)).toEqual([...open.values()])
      if (open.size + repeats.waiting === 0) expect(repeats.isIdle).toBe(true)
    }
  })
  await fc.assert(property)
})

function withCopies(...addresses: readonly string[]): Repeats {
  const repeats = new Repeats()
  for (const [index, address] of addresses.entries()) repeats.keep(index + 1, Buffer.from(`m${index + 1}`), address)
  return repeats
}

test('a nack withdraws the repetitions that a confirm has allowed', () => {
  const repeats = withCopies('x', 'x', 'x')
  repeats.refuse(1)
  repeats.confirm(2)
  repeats.refuse(3)
  expect(repeats.repeat(3)).toEqual([])
})

test('a confirm allows repetitions only of the copies that wait at that time', () => {
  const repeats = withCopies('x', 'x', 'x')
  repeats.confirm(1)
  expect(repeats.hasRations).toBe(false)

  repeats.refuse(2)
  repeats.confirm(3)
  expect(repeats.repeat(3).map(String)).toEqual(['m2'])
  expect(repeats.hasRations).toBe(false)
})

test('a probe leaves the copies for the default exchange waiting', () => {
  const repeats = withCopies(ONE_QUEUE, 'x')
  repeats.refuse(1)
  repeats.refuse(2)
  repeats.probe()
  expect(repeats.repeat(2, true).map(String)).toEqual(['m2'])
})

test.each([
  [false, 2, 2],
  [true, 9, 1],
])(
  'cumulative confirms apply again once a held delivery is confirmed (new channel: %s)',
  (isRestarted, tag, number) => {
    const repeats = new Repeats()
    repeats.hold({ tag, frames: Buffer.from('held'), address: 'x' })
    if (isRestarted) repeats.restart(tag)
    repeats.probe()
    repeats.repeat(tag)

    repeats.confirm(number)
    repeats.forget(number)
    expect(repeats.isIdle).toBe(true)
  },
)
