import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { HandshakeLimiter } from './handshake-limiter.ts'

let limiter: HandshakeLimiter
beforeEach(() => {
  vi.useFakeTimers()
  limiter = new HandshakeLimiter({ nowMs: Date.now })
})
afterEach(() => void vi.useRealTimers())

function enter(count, address = 'crowd') {
  return Array.from({ length: count }, () => {
    const client = { isAdmitted: false }
    return Object.assign(
      client,
      limiter.enter(address, () => Object.assign(client, { isAdmitted: true })),
    )
  })
}

const admitted = (clients) => clients.filter(({ isAdmitted }) => isAdmitted)

/** Of 21 clients, the one that is returned stays. */
function endHandshakes(end = (client) => client.closed(), afterMs = 1_000) {
  const [staying, ...others] = enter(21)
  for (const client of others) client.begun()
  vi.advanceTimersByTime(afterMs)
  others.forEach(end)
  return staying
}

test('TLSLIMIT-1: an address whose clients give up is bounded, and no other address', () => {
  endHandshakes()
  expect(admitted(enter(100))).toHaveLength(3)
  expect(admitted(enter(100, 'other'))).toHaveLength(100)
})

test.each([
  ['slow logins and refusals', (client) => [client.answered(), client.closed()], 3_000],
  ['health checks', (client) => client.closed(), 50],
  [
    'clients that give up among others that log in',
    (client, i) => (i % 5 ? client.closed() : client.answered()),
    1_000,
  ],
])('TLSLIMIT-1: %s cause no bound', (_, end, afterMs) => {
  endHandshakes(end, afterMs)
  expect(admitted(enter(100))).toHaveLength(100)
})

test('TLSLIMIT-1: clients that leave before their handshake cause no bound', () => {
  const [, ...others] = enter(21)
  vi.advanceTimersByTime(1_000)
  for (const client of others) client.closed()
  expect(admitted(enter(100))).toHaveLength(100)
})

test('TLSLIMIT-2: the bound grows with each login, and the newest client is next', () => {
  endHandshakes()
  const clients = enter(100)
  vi.advanceTimersByTime(200)
  for (const client of clients.slice(0, 2)) client.answered()
  expect(admitted(clients)).toEqual([...clients.slice(0, 3), ...clients.slice(-3)])
})

test("TLSLIMIT-2: the bound ends with the address's last handshake", () => {
  endHandshakes().closed()
  expect(admitted(enter(100))).toHaveLength(100)
})

test('TLSLIMIT-3: stalled clients delay the others for five seconds, and one that has closed is not admitted', () => {
  endHandshakes()
  const clients = enter(100)
  clients[50].closed()
  vi.advanceTimersByTime(5_000)
  expect(admitted(clients)).toEqual(clients.toSpliced(50, 1))
})
