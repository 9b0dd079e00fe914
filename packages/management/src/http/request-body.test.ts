import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'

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
