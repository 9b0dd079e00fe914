import { once } from 'node:events'
import { existsSync, linkSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { connectionError, openUnixSocket } from './unix-sockets.ts'

let path: string
beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), 'warren-socket-'))
  path = join(folder, 'amqp')
  return () => rmSync(folder, { recursive: true })
})

async function listen(at = path) {
  const server = createServer((socket) => socket.destroy()).listen(at)
  await once(server, 'listening')
  onTestFinished(() => void server.close())
  return server
}

test('a regular file at the path is not deleted', async () => {
  writeFileSync(path, 'contents')
  await expect(openUnixSocket(path, listen)).rejects.toThrow('the path exists and is not a socket')
  expect(readFileSync(path, 'utf8')).toBe('contents')
})

test('a socket on which a process listens is not deleted', async () => {
  await listen()
  await expect(openUnixSocket(path, listen)).rejects.toThrow('another process listens on it')
  expect(await connectionError(path)).toBeUndefined()
})

test('the socket of a process that has ended is replaced', async () => {
  // Closing a server removes its own path, so only a second link outlives it.
  const former = await listen(`${path}.former`)
  linkSync(`${path}.former`, path)
  await once(former.close(), 'close')
  expect(existsSync(path)).toBe(true)

  await openUnixSocket(path, listen)

  expect(await connectionError(path)).toBeUndefined()
})
