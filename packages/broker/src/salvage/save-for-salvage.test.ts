import { crc32 } from 'node:zlib'
import { type Lineage, type NodeId, type QueueUid, SILENT_LOG } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import { MessageLog } from '@warren/storage'
import { MemoryDisk, writeMessage } from '@warren/testkit/fakes'
import { expect, test, vi } from 'vitest'
import { rememberHistory } from './lost-history.ts'
import { SalvageStore } from './salvage-store.ts'
import { saveForSalvage } from './save-for-salvage.ts'

const SELF = 'self' as NodeId
const [MADE, DELETED] = [7, 8] as [QueueUid, QueueUid]

async function openLog(disk: MemoryDisk) {
  const messages = await disk.subdirectory('messages')
  const onFailure = (error: Error): void => {
    throw error
  }
  return MessageLog.open({ disk: messages, crc32, log: SILENT_LOG, onFailure })
}

/** Both queues were declared on the losing side; one of them was deleted there, and its messages are yet in the log. */
function lost(isComplete: boolean): Metadata {
  const replicas = { leader: SELF, syncSet: [SELF], mirrors: [], parted: [], epoch: 1, epochs: [] }
  const member = { id: SELF, running: true, incarnation: 1 }
  return {
    queues: () => [{ uid: MADE, vhost: '/', name: 'made', settings: { overflow: 'drop-head' }, ...replicas }],
    members: () => [member],
    member: () => (isComplete ? member : undefined),
  } as unknown as Metadata // As far as it is looked at.
}

test.each([
  ['of one that was deleted there nothing is kept', true, ['made']],
  ['but where more may have happened than is known', false, ['made', '']],
])('what queues of the losing side held is kept for their names; %s', async (_, isComplete, names) => {
  const disk = new MemoryDisk()
  const { log: before } = await openLog(disk)
  for (const uid of [MADE, DELETED]) {
    writeMessage(before, Buffer.alloc(40, 1), [[uid, 2 ** 32]])
  }
  await before.close()
  const of = { self: SELF, lineage: 4 as Lineage, incarnation: 1, partedOf: () => [] }
  await rememberHistory(disk, { ...of, metadata: lost(isComplete) })
  const { log, recovered } = await openLog(disk)
  const metadata = {
    lineage: 5,
    queueByUid: () => undefined,
    mayBeDeclaredLater: () => true,
    includes: () => false,
  } as unknown as Metadata
  const options = {
    disk,
    crc32,
    metadata,
    self: SELF,
    messageLog: log,
    recovered,
    isThere: () => true,
    log: SILENT_LOG,
  }
  expect((await saveForSalvage(options)).size).toBe(0)
  const { entries } = await (await SalvageStore.open(disk)).entries()
  expect(entries.map(({ facts }) => facts.queue)).toEqual(names)
  await log.close()
})

test.each([
  ['saved with the limits of the losing side', false, [{ messages: 1, compared: [[2 ** 32, 1]], limits: {} }]],
  ['not saved by a node that was only down', true, []],
])('messages that stay in a queue with a stricter limit are %s', async (_, isPrefix, files) => {
  const disk = new MemoryDisk()
  const { log: before } = await openLog(disk)
  writeMessage(before, Buffer.alloc(40, 1), [[MADE, 2 ** 32]])
  await before.close()
  const history = lost(true)
  await rememberHistory(disk, { self: SELF, lineage: 4, incarnation: 1, partedOf: () => [], metadata: history })
  const { log, recovered } = await openLog(disk)
  const found = { ...history.queues()[0], quorum: [], settings: { overflow: 'drop-head', messagesMax: 0 } }
  const metadata = { lineage: 5, queueByUid: () => found, includes: () => isPrefix }
  const options = { disk, crc32, metadata, self: SELF, messageLog: log, recovered, isThere: () => true }
  expect((await saveForSalvage({ ...options, log: SILENT_LOG })).get(MADE).indexes).toHaveLength(1)
  const { entries } = await (await SalvageStore.open(disk)).entries()
  expect(entries.map(({ facts }) => facts)).toMatchObject(files)
  await log.close()
})

test('the files of an incomplete attempt are deleted, and those of an earlier partition stay (SAVE-3)', async () => {
  const disk = new MemoryDisk()
  const metadata = { lineage: 5, queueByUid: () => undefined, mayBeDeclaredLater: () => true, includes: () => false }
  async function start(changes = {}) {
    const { log, recovered } = await openLog(disk)
    const options = { disk, crc32, self: SELF, messageLog: log, recovered, isThere: () => true, log: SILENT_LOG }
    await saveForSalvage({ ...options, metadata: { ...metadata, ...changes } }).finally(() => log.close())
  }
  async function losePartition(incarnation: number, uid: QueueUid) {
    const { log } = await openLog(disk)
    writeMessage(log, Buffer.alloc(40, 1), [[uid, 2 ** 32]])
    await log.close()
    await rememberHistory(disk, { self: SELF, lineage: 4, incarnation, partedOf: () => [], metadata: lost(false) })
  }
  const savedQueues = async () =>
    (await (await SalvageStore.open(disk)).entries()).entries.map(({ facts }) => facts.uid)
  await losePartition(1, MADE)
  await start()
  await losePartition(2, DELETED)
  const crash = vi.spyOn(SalvageStore.prototype, 'addLed').mockRejectedValue(new Error('crash'))
  await expect(start().finally(() => crash.mockRestore())).rejects.toThrow('crash')
  expect(await savedQueues()).toEqual([MADE, DELETED])
  await start({ mayBeDeclaredLater: () => false })
  expect(await savedQueues()).toEqual([MADE])
})
