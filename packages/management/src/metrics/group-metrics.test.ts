import { gunzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { familyLines } from './exposition.ts'
import { mergeMetrics, packMetrics } from './group-metrics.ts'

function family(name: string, values: Record<string, number>): string {
  const samples = Object.entries(values).map(([labels, value]) => ({ labels, value }))
  return [...familyLines('rabbitmq_', { name, type: 'gauge', help: 'Help text' }, samples)].join('')
}

function packed(text: string): Promise<string> {
  return packMetrics(text.match(/(?:# TYPE .*\n)?.+\n/g) ?? [])
}

async function merged(...nodes: string[]): Promise<string> {
  return gunzipSync((await mergeMetrics(await Promise.all(nodes.map(packed)))).bytes).toString()
}

test.for<[string, number]>([
  ['connections', 6],
  ['resident_memory_limit_bytes', 6],
  ['vhost_limit_usage', 6],
  ['alarms_memory_used_watermark', 3],
  ['vhost_alarm', 3],
  ['event_loop_delay_seconds', 3],
  ['node_backlog_age_seconds', 3],
  ['memory_watermark_ratio', 3],
  ['stream_group_lag_messages', 3],
  ['stream_consumer_max_offset_lag', 3],
  ['stream_group_missed_messages', 6],
  ['vhost_limit', 1],
  ['cluster_queues', 1],
  ['clock_offset_seconds', 1],
  ['raft_term_total', 1],
  ['detailed_disk_space_available_bytes', 1],
])('the values 1, 3 and 2 of %s become %i', async ([name, value]) => {
  expect(await merged(...[1, 3, 2].map((one) => family(name, { '': one })))).toBe(family(name, { '': value }))
})

test('a group has the identity of its first node', async () => {
  const first = family('identity_info', { '{rabbitmq_node="a"}': 1 })
  expect(await merged(first, family('identity_info', { '{rabbitmq_node="b"}': 1 }))).toBe(first)
})

test('the objects of all nodes are listed together, also in a family that the first node lacks', async () => {
  const [one, other] = [{ '{queue="a # b"}': 1 }, { '{queue="c"}': 2 }]
  const channels = family('channels', { '': 1 })
  const text = await merged('', family('queue_messages', one) + channels, family('queue_messages', other))
  expect(text).toBe(family('queue_messages', { ...one, ...other }) + channels)
})

test('a large family stays compressed until it is merged', async () => {
  const large = (value: number) =>
    family('queue_messages', Object.fromEntries(Array.from({ length: 3100 }, (_, i) => [`{queue="ü${i}"}`, value])))
  expect((await packed(large(1))).length).toBeLessThan(large(1).length / 5)
  expect(await merged(large(1), large(2))).toBe(large(3))
})
