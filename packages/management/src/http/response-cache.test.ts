import { gunzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { json, type Reply } from './reply.ts'
import { ResponseCache } from './response-cache.ts'

function textOf(reply: Reply): string {
  return reply.kind === 'gzipped' ? gunzipSync(reply.bytes).toString() : reply.kind
}

test('equal requests within the maximum age share one response', async () => {
  const shared = new ResponseCache()
  let made = 0
  const make = async (): Promise<Reply> => {
    made += 1
    return json({ made })
  }
  const answers = await Promise.all([1, 2, 3].map(() => shared.get('a', 60_000, make)))
  expect(answers.map(textOf)).toEqual(Array(3).fill('{"made":1}'))
  expect(textOf(await shared.get('b', 60_000, make))).toBe('{"made":2}')
  expect(textOf(await shared.get('a', 0, make))).toBe('{"made":3}')
})

test('a failure reaches every waiting request and is not cached', async () => {
  const shared = new ResponseCache()
  await expect(shared.get('a', 60_000, () => Promise.reject(new Error('gone')))).rejects.toThrow('gone')
  expect(textOf(await shared.get('a', 60_000, async () => json(1)))).toBe('1')
})

test('the oldest responses are dropped when all together are too large', async () => {
  const shared = new ResponseCache()
  const large: Reply = { kind: 'gzipped', type: 'application/json', bytes: Buffer.alloc(6 * 1024 ** 2) }
  for (const key of ['a', 'b', 'c']) await shared.get(key, 60_000, async () => large)
  expect((await shared.get('b', 60_000, async () => json(1))) === large).toBe(true)
  expect((await shared.get('a', 60_000, async () => json(1))) === large).toBe(false)
})
