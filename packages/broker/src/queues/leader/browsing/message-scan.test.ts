import { ContentIds } from '@warren/codec'
import { expect, test } from 'vitest'
import { QueueCluster } from '../../../../test-support/queue-cluster.ts'

async function fill(cluster) {
  const uid = await cluster.declare('q', 'a')
  for (let number = 0; number < 200; number += 1)
    cluster.publish('a', [cluster.handle('a', uid)], 'body', { properties: { messageId: `m${number}` } })
  await cluster.quiet()
  return uid
}

async function scanAll(cluster, uid) {
  const scan = cluster.node('a').directory.scan(uid)
  const ids = []
  const record = (source, start) => {
    const { messageIdStart, messageIdEnd } = new ContentIds().read(source, start)
    ids.push(source.toString('utf8', messageIdStart, messageIdEnd))
    return ids.at(-1) === 'm150'
  }
  const result = { ids, matches: [], fetches: 0, end: undefined }
  const proceed = () => {
    let step = 'more'
    while (step === 'more') step = scan.step(record, result.matches)
    result.end = step
    if (step !== 'pagedOut') return
    result.fetches += 1
    scan.fetch(proceed)
  }
  proceed()
  await cluster.quiet()
  return result
}

const ALL = Array.from({ length: 200 }, (_, number) => `m${number}`)

test('a scan tests each message once, also those that are paged out or unacknowledged', async () => {
  const cluster = await QueueCluster.paging('a')
  const uid = await fill(cluster)
  await cluster.take(cluster.handle('a', uid))
  await cluster.pass(2_000)

  const { ids, matches, fetches, end } = await scanAll(cluster, uid)
  expect(end).toBe('done')
  expect(ids).toEqual(ALL)
  expect(matches).toHaveLength(1)
  expect(fetches).toBeGreaterThan(0)
})

test('a scan does not wake a dormant queue', async () => {
  const cluster = await QueueCluster.sleeping(1_000, ['a'])
  const uid = await fill(cluster)
  await cluster.pass(60_000)
  expect(cluster.handle('a', uid).dormant, 'before').toBeDefined()

  const scan = cluster.node('a').directory.scan(uid)
  while (scan.step(() => false, []) === 'more');
  expect(scan.scannedCount).toBe(200)
  expect(cluster.handle('a', uid).dormant, 'afterwards').toBeDefined()
})
