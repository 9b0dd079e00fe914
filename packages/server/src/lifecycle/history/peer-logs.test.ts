import { SILENT_LOG } from '@warren/kernel'
import { expect, test } from 'vitest'
import { PeerLogs } from './peer-logs.ts'

function open(file = {}) {
  const disk = { readFile: async () => file.bytes, replaceFile: async (_, bytes) => Object.assign(file, { bytes }) }
  return PeerLogs.open({ disk, clock: { nowMs: () => 0 }, log: SILENT_LOG })
}

function ask(logs, announced) {
  return new Promise((resolve) => {
    const respond = ({ value }) => resolve(Number(value))
    logs.serve({ handle: (_, handler) => handler('a', Buffer.from(String(announced)), respond) })
  })
}

test('a record survives a restart of either node, but no later announcement (PEERLOG-2)', async () => {
  const file = {}
  const logs = await open(file)
  logs.record('a', 3, 70)
  logs.record('a', 4, undefined)
  await logs.store()

  const reopened = await open(file)

  expect(await ask(reopened, 3)).toBe(70)
  expect(await ask(reopened, 4)).toBe(0)
})

test.each(['', '{"version":1,"logs":[null]}'])('the damaged file %j counts as none', async (text) => {
  expect(await ask(await open({ bytes: Buffer.from(text) }), 1)).toBe(0)
})
