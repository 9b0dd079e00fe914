import { expect, test } from 'vitest'
import { WorkSource } from './work-source.ts'
import { WorkUsage } from './work-usage.ts'

const sourceIn = (vhost: string) => Object.assign(new WorkSource('connection', 'c'), { vhost })

test('each collection reports the new work of a source once', () => {
  const usage = new WorkUsage()
  const source = sourceIn('a')
  const collected: number[] = []
  usage.onCollected = (_, units) => collected.push(units)

  usage.add(source, 1)
  usage.add(source, 2)
  usage.collect()
  usage.add(source, 4)
  usage.collect()

  expect(collected).toEqual([3, 4])
  expect(usage.totalByVhost.get('a')).toBe(7)
})

test('recent work halves in about seven samples', () => {
  const usage = new WorkUsage()
  usage.add(sourceIn('a'), 1_000_000)

  for (let second = 0; second < 7; second += 1) usage.sample()

  expect(usage.recentByVhost.get('a') / 1_000_000).toBeCloseTo(0.5, 1)
})

test('only the total of a deleted vhost is forgotten when its work has faded', () => {
  const usage = new WorkUsage()
  for (const vhost of ['', 'existing', 'deleted']) usage.add(sourceIn(vhost), 1)

  usage.sample((vhost) => vhost === 'existing')

  expect(Object.fromEntries(usage.totalByVhost)).toEqual({ '': 1, existing: 1 })
})

test('each vhost gets the work of its own sources, in whatever order they have worked', () => {
  const usage = new WorkUsage()
  for (const [at, vhost] of ['a', 'a', 'b', '', 'a', 'b', 'b'].entries()) usage.add(sourceIn(vhost), 2 ** at)

  usage.collect()
  expect(Object.fromEntries(usage.totalByVhost)).toEqual({ a: 1 + 2 + 16, b: 4 + 32 + 64, '': 8 })
  expect(usage.recentByVhost).toEqual(usage.totalByVhost)
})
