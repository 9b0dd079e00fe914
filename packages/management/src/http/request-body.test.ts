import { execFileSync } from 'node:child_process'
import { Readable } from 'node:stream'
import { NodeMemory } from '@warren/resources'
import { expect, test } from 'vitest'
import { RequestBodies } from './request-body.ts'

/** Runs in a process of its own, so that the garbage of other tests does not count. */
const MEASURE = `
import { readFileSync } from 'node:fs'
import { jsonObject } from ${JSON.stringify(new URL('./request-body.ts', import.meta.url).href)}
const before = process.memoryUsage.rss()
const body = readFileSync(0)
const { integers } = jsonObject(body)
console.log(JSON.stringify({ last: String(integers.at(-1)), factor: (process.memoryUsage.rss() - before) / body.length }))
`

test('a 10 MB body with the maximum number of large integers takes less than ten times its size', () => {
  const integers = Array.from({ length: 340_000 }, (_, at) => 9007199254740993n + BigInt(at))
  const input = `{"integers":[${integers.join()}]}`.padEnd(10_000_000)
  const output = execFileSync(process.execPath, ['--input-type=module', '-e', MEASURE], { input })
  const { last, factor } = JSON.parse(String(output)) as { last: string; factor: number }
  expect(last).toBe(String(integers.at(-1)))
  expect(factor).toBeLessThan(10)
})

test('large bodies in progress share the memory for HTTP, and a small or a single one is always read', async () => {
  const mib = Buffer.alloc(1024 * 1024)
  const requestOf = (parts: Buffer[]) => Object.assign(Readable.from(parts), { headers: {} })
  const [first, second, refused, single] = [4, 4, 4, 16].map((count) => requestOf(Array(count).fill(mib)))
  const memory = new NodeMemory({ soon: () => {} })
  memory.setLimit('http', 10 * mib.length)
  const bodies = new RequestBodies(16 * mib.length, 10)
  for (const request of [first, second]) await bodies.read(request, memory.open())
  expect(memory.totalBytes).toBe(8 * mib.length)
  await expect(bodies.read(refused, memory.open())).rejects.toMatchObject({ status: 503 })
  expect(String(await bodies.read(requestOf([Buffer.from('{}')]), memory.open()))).toBe('{}')
  for (const request of [first, second, refused]) bodies.release(request)
  expect(memory.totalBytes).toBe(0)
  expect((await bodies.read(single, memory.open())).length).toBe(16 * mib.length)
})

test.each([0, 10])(
  'bodies beyond a share of %i MiB wait for earlier requests, and none is refused',
  async (shareMib) => {
    const mib = Buffer.alloc(1024 * 1024)
    const memory = new NodeMemory({ soon: () => {} })
    memory.setLimit('http', shareMib * mib.length)
    const bodies = new RequestBodies(16 * mib.length)
    let peakBytes = 0

    const serve = async () => {
      const request = Object.assign(Readable.from(Array(4).fill(mib)), { headers: {} })
      const { length } = await bodies.read(request, memory.open())
      peakBytes = Math.max(peakBytes, memory.totalBytes)
      bodies.release(request)
      return length
    }

    expect(await Promise.all(Array.from({ length: 10 }, serve))).toEqual(Array(10).fill(4 * mib.length))
    expect(peakBytes).toBeLessThanOrEqual((shareMib + 4) * mib.length)
  },
)
