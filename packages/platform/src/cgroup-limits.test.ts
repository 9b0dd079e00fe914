import { expect, test } from 'vitest'
import { cgroupCpuQuotaMs, cgroupMemoryLimitBytes } from './cgroup-limits.ts'

function limitWith(
  membership: string | undefined,
  files: Readonly<Record<string, string>>,
  limit = cgroupMemoryLimitBytes,
): number {
  return limit((path) => (path === '/proc/self/cgroup' ? membership : files[path.replace('/sys/fs/cgroup/', '')]))
}

test('the limit of a parent slice applies to a service without one', () => {
  const files = { 'mq.slice/warren.service/memory.max': 'max\n', 'mq.slice/memory.max': '1000\n' }
  expect(limitWith('0::/mq.slice/warren.service\n', files)).toBe(1000)
})

test('the lowest limit of all levels applies', () => {
  const files = { 'a/b/memory.max': '3000\n', 'a/memory.high': '2000\n', 'memory.max': '4000\n' }
  expect(limitWith('0::/a/b\n', files)).toBe(2000)
})

test('cgroup v1 is read, also in a container that sees its own cgroup as the root', () => {
  const membership = '5:cpu,cpuacct:/other\n4:memory:/docker/abc\n0::/\n'
  expect(limitWith(membership, { 'memory/docker/memory.limit_in_bytes': '500\n' })).toBe(500)
  expect(limitWith(membership, { 'memory/memory.limit_in_bytes': '700\n' })).toBe(700)
})

test('with cgroup v1, the limit of a parent that the container cannot see applies', () => {
  const files = {
    'memory/memory.limit_in_bytes': '9223372036854771712\n',
    'memory/memory.stat': 'rss 5\nhierarchical_memory_limit 900\nhierarchical_memsw_limit 800\n',
  }
  expect(limitWith('4:memory:/ecs/task/container\n', files)).toBe(900)
})

test('there is no limit without cgroups', () => {
  expect(limitWith(undefined, {})).toBe(Number.POSITIVE_INFINITY)
})

test.each([
  ['a container', 250, '0::/\n', { 'cpu.max': '25000 100000\n' }],
  ['a parent', 500, '0::/pod/c\n', { 'pod/c/cpu.max': 'max 100000\n', 'pod/cpu.max': '5000 10000\n' }],
  [
    'cgroup v1',
    2000,
    '4:cpu,cpuacct:/c\n',
    { 'cpu/cpu.cfs_quota_us': '200000\n', 'cpu/cpu.cfs_period_us': '100000\n' },
  ],
  [
    'an unlimited cgroup v1',
    Number.POSITIVE_INFINITY,
    '4:cpu:/\n',
    { 'cpu/cpu.cfs_quota_us': '-1\n', 'cpu/cpu.cfs_period_us': '100000\n' },
  ],
  ['a system without cgroups', Number.POSITIVE_INFINITY, undefined, {}],
])('the CPU quota of %s is %d ms per second', (_, quotaMs, membership, files) => {
  expect(limitWith(membership, files, cgroupCpuQuotaMs)).toBe(quotaMs)
})
