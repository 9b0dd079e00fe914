import { expect, test, vi } from 'vitest'
import { DeduplicatingExchanges } from './deduplicating-exchanges.ts'

const PLAIN = { name: 'plain' }
const [FIRST, SECOND] = ['first', 'second'].map((name) => ({ name, deduplication: {} }))

/** Each exchange is bound to the next one, and the last to the queue. */
function open(exchanges) {
  const names = exchanges.map(({ name }) => name)
  const metadata = {
    vhosts: () => [{ name: '/' }],
    exchanges: () => exchanges,
    exchange: (_vhost, name) => exchanges[names.indexOf(name)],
    router: { sourcesOf: () => names, exchangesBefore: (_vhost, name) => names.slice(0, names.indexOf(name)) },
  }
  const [onEvents, onRestored, onChange] = [vi.fn(), vi.fn(), vi.fn()]
  return {
    onChange,
    deduplicating: new DeduplicatingExchanges({ current: metadata, onEvents, onRestored }, onChange),
    emit: (event) => onEvents.mock.calls[0][0]([event]),
    restore: () => onRestored.mock.calls[0][0](),
  }
}

test.each([
  ['the deletion of its vhost', ({ emit }) => emit({ kind: 'vhostDeleted' })],
  ['a snapshot', ({ restore }) => restore()],
])('deduplication ends when %s removes the last exchange', (_, announce) => {
  const exchanges = [PLAIN, FIRST]
  const opened = open(exchanges)
  expect(opened.deduplicating.isOn).toBe(true)

  exchanges.pop()
  announce(opened)
  expect(opened.deduplicating.isOn).toBe(false)
})

test('an ordinary exchange makes no queue review its ids', () => {
  const { emit, onChange } = open([PLAIN])

  emit({ kind: 'exchangeDeclared', exchange: PLAIN })

  expect(onChange).not.toHaveBeenCalled()
})

test('the first deduplicating exchange of a route counts', () => {
  const { deduplicating } = open([PLAIN, FIRST, SECOND])

  const found = deduplicating.exchangesLeadingTo({ vhost: '/', name: 'q' })

  expect(Object.fromEntries(found)).toEqual({ plain: FIRST, first: FIRST, second: SECOND })
})
