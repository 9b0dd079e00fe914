import fc from 'fast-check'
import { expect, test } from 'vitest'
import { Repeats } from './repeats.ts'

test('each publish is known by its delivery, however often and in whatever order others are refused', () => {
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
  fc.assert(property)
})
