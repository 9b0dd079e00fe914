import { createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { Cookie } from '../auth/cookie.ts'
import { CONTROL_PATH } from '../streams/byte-stream.ts'
import { dial } from './dial.ts'
import { HostLookups } from './host-lookups.ts'

const FIRST = [{ address: '127.0.0.1', family: 4 }]
const SECOND = [{ address: '127.0.0.2', family: 4 }]

function setUp() {
  const pending = []
  const lookups = new HostLookups((_host, _options, done) => pending.push(done))
  const resolve = (options = { all: true }) =>
    new Promise((done) => lookups.lookup('hare', options, (error, addresses) => done(error?.code ?? addresses)))
  const resolveWith = (...answer) => {
    const result = resolve()
    pending.shift()(...answer)
    return result
  }
  return { pending, lookups, resolve, resolveWith }
}

test('connections to one host share a lookup', async () => {
  const { pending, resolve } = setUp()
  const results = [resolve(), resolve({})]
  expect(pending).toHaveLength(1)
  pending[0](null, FIRST)
  expect(await Promise.all(results)).toEqual([FIRST, '127.0.0.1'])
})

test('a prompt answer replaces the previous one', async () => {
  const { resolveWith } = setUp()
  await resolveWith(null, FIRST)
  expect(await resolveWith(null, SECOND)).toEqual(SECOND)
})

test('a slow lookup yields the previous answer, and its own answer serves the next connection', async () => {
  const { pending, resolve, resolveWith } = setUp()
  await resolveWith(null, FIRST)
  expect(await resolveWith({ code: 'EAI_AGAIN' })).toBe('EAI_AGAIN')
  expect(await resolve()).toEqual(FIRST)
  pending.shift()(null, SECOND)
  expect(await resolve()).toEqual(SECOND)
})

test('the timeout of a connection starts when its host name is resolved', async () => {
  const server = createServer((socket) => socket.on('error', () => {}).resume())
  await new Promise((done) => server.listen(0, '127.0.0.1', done))
  onTestFinished(() => server.close())
  const { pending, lookups } = setUp()
  const failures = []
  dial({
    address: { host: 'hare', clusterPort: server.address().port },
    path: CONTROL_PATH,
    purpose: 'control',
    cookie: new Cookie(Buffer.from('secret')),
    self: { id: 'a', name: 'a@host', incarnation: 1 },
    timeoutMs: 5,
    messageBytesMax: 4096,
    lookups,
    listener: { onFailed: (error) => failures.push(error.text) },
  })
  await sleep(20)
  expect(failures).toEqual([])

  pending[0](null, FIRST)
  await expect.poll(() => failures).toEqual(['no answer within 5 ms'])
})
