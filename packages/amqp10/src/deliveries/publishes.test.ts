import { ByteWriter, encodeContent } from '@warren/codec'
import { PLAIN_PUBLISH } from '@warren/session'
import { expect, test, vi } from 'vitest'
import { Code } from '../frames/performatives.ts'
import { Publishes } from './publishes.ts'

/** The deliveries get the sequence numbers 1, 2 and so on. An outcome is `[first, last, code]`. */
function publishAll(deliveries) {
  const outcomes = []
  const frames = {
    disposition: (_channel, _role, ...outcome) => outcomes.push(outcome),
    performative: (_channel, _code, [, id, , , state]) => outcomes.push([id.value, id.value, state.descriptor.value]),
  }
  const publishes = new Publishes(0, frames, { isBusy: true, publisher: { publish() {} } })
  const content = new ByteWriter()
  encodeContent({ exchange: '', routingKey: 'q', properties: {}, body: Buffer.alloc(0) }, content)

  const links = deliveries.map(({ id, isSettled = false, isReturned = false }, at) => {
    const link = { deliveryId: id, isSettled, published() {}, confirmed: vi.fn() }
    link.serial = publishes.register(link)
    publishes.publish(link, content, true, PLAIN_PUBLISH, undefined)
    if (isReturned) publishes.returned(at + 1)
    publishes.finish()
    return link
  })
  return { publishes, outcomes, links }
}

test('a disposition covers consecutive deliveries with the same outcome, up to the confirmed one', () => {
  const { publishes, outcomes } = publishAll([{ id: 5 }, { id: 6 }, { id: 8 }, { id: 9, isReturned: true }, { id: 10 }])

  publishes.confirmed(4, true)

  expect(outcomes).toEqual([
    [5, 6, Code.accepted],
    [8, 8, Code.accepted],
    [9, 9, Code.released],
  ])
})

test('a cumulative confirm skips the deliveries that already have an outcome', () => {
  const { publishes, outcomes } = publishAll([{ id: 5 }, { id: 6 }, { id: 7 }])

  publishes.confirmed(2, false)
  publishes.rejected(3)
  publishes.confirmed(3, true)

  expect(outcomes).toEqual([
    [6, 6, Code.accepted],
    [7, 7, Code.rejected],
    [5, 5, Code.accepted],
  ])
})

test('a delivery that the client has settled gets no outcome', () => {
  const { publishes, outcomes } = publishAll([
    { id: 0, isSettled: true },
    { id: 1, isSettled: true },
  ])

  publishes.confirmed(1, false)
  publishes.rejected(2)

  expect(outcomes).toEqual([])
})

test('a confirm is reported to its own link, unless that has ended', () => {
  const { publishes, links } = publishAll([{ id: 0 }, { id: 1 }])
  publishes.unregister(links[1])

  publishes.confirmed(2, true)

  expect(links[0].confirmed).toHaveBeenCalledTimes(1)
  expect(links[1].confirmed).not.toHaveBeenCalled()
})

test('no outcome follows the end of the session', () => {
  const { publishes, outcomes } = publishAll([{ id: 0 }])

  publishes.close()
  publishes.confirmed(1, true)

  expect(outcomes).toEqual([])
})

test('a link that stays attached while the serials wrap around keeps its serial', () => {
  const publishes = new Publishes(0, {}, {}, 3)
  const [staying, ...leaving] = [1, 2, 3].map(() => publishes.register({}))
  for (const serial of leaving) publishes.unregister({ serial })

  expect(staying).toBe(1)
  expect(publishes.register({})).toBe(2)
})
