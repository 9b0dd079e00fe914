import { crc32 } from 'node:zlib'
import { MemoryDisk } from '@warren/platform'
import { expect, test } from 'vitest'
import { readAnyIdentity, writeIdentity } from '../identity-file.ts'
import { detachData } from './detached-copy.ts'

const DETACHED = { copyId: '999', names: [] }
const PEER = { id: 'hare-222', name: 'rabbit@hare', host: 'hare', clusterPort: 25672 }

test("saved messages get their leader's new id, and keep the id of their commit (DETACH-1)", async () => {
  const disk = new MemoryDisk()
  await writeIdentity(disk, { id: 'mole-111', name: 'rabbit@mole', incarnation: 3, contacts: [PEER] })
  const saved = await disk.subdirectory('kept-aside')

  // A commit's id begins with the id of the client's node. The message log has it too, and is not rewritten.
  const facts = { leader: PEER.id, commit: 'mole-111.3.1', enqueuedParts: [{ commit: 'hare-222.5.8' }] }
  await saved.replaceFile('orders.json', Buffer.from(JSON.stringify(facts)))

  await detachData(disk, DETACHED, crc32)

  expect((await readAnyIdentity(disk)).id).toBe('mole-999')
  const rewritten = JSON.parse(Buffer.from(await saved.readFile('orders.json')).toString())
  expect(rewritten).toEqual({ ...facts, leader: 'hare-999' })
})
