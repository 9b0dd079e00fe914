import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { SILENT_LOG } from '@warren/kernel'
import { afterEach, expect, test } from 'vitest'
import { accepts, openWhenFree } from './ports.ts'

const HOST = '127.0.0.1'
const opened: Server[] = []
afterEach(() => {
  for (const server of opened.splice(0)) server.close()
})

async function listen(port: number): Promise<number> {
  const server = createServer((socket) => socket.on('error', () => undefined)).listen(port, HOST)
  await once(server, 'listening')
  opened.push(server)
  return (server.address() as AddressInfo).port
}

test('a port that an outgoing connection has is waited for', async () => {
  const outgoing = connect(await listen(0), HOST)
  await once(outgoing, 'connect')
  const port = outgoing.localPort ?? 0
  const warnings: string[] = []
  const log = { ...SILENT_LOG, warn: (text: string) => warnings.push(text) }
  await expect(listen(port)).rejects.toThrow('EADDRINUSE')
  // Connections of other programs can share an ephemeral port and keep it for a minute, so the last attempt takes any.
  const open = openWhenFree({ host: HOST, port, log }, () => listen(outgoing.destroyed ? 0 : port))
  await expect.poll(() => warnings).toEqual([expect.stringContaining('waiting for it')])
  outgoing.destroy()
  expect(await accepts(await open, HOST)).toBe(true)
})

test('a port at which somebody listens is not, nor one that nobody wants any more', async () => {
  const port = await listen(0)
  const taken = { host: HOST, port, log: SILENT_LOG }
  await expect(openWhenFree(taken, () => listen(port))).rejects.toThrow('EADDRINUSE')
  const unwanted = { ...taken, isWanted: () => false, accepts: async () => false }
  await expect(openWhenFree(unwanted, () => listen(port))).rejects.toThrow('EADDRINUSE')
})
