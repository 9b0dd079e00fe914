import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads'
import { expect, onTestFinished, test } from 'vitest'
import { transferSocket } from '../listeners/sockets/socket-internals.ts'
import { listSocketInodes } from './inherited-sockets.ts'

const CHILD = `
  import { once } from 'node:events'
  import { createServer } from 'node:net'
  import { closeInheritedSockets } from ${JSON.stringify(import.meta.resolve('./inherited-sockets.ts'))}
  const own = createServer((socket) => socket.end()).listen(0, '127.0.0.1')
  const [[inodes]] = await Promise.all([once(process, 'message'), once(own, 'listening')])
  closeInheritedSockets(inodes)
  process.send(own.address().port)`

test.runIf(process.platform === 'linux')('a child keeps no transferred socket open, but keeps its own', async () => {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect(server.address().port, '127.0.0.1').resume()
  const [socket] = await once(server, 'connection')
  const { port1, port2 } = new MessageChannel()
  transferSocket(port1, { socket })
  const moved = receiveMessageOnPort(port2).message.socket
  port1.close()

  const inodes = listSocketInodes()
  const child = spawn(process.execPath, ['--input-type=module', '--eval', CHILD], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  child.send(inodes)
  const [port] = await once(child, 'message')
  moved.destroy()

  await expect(once(client, 'end')).resolves.toEqual([])
  await expect(once(connect(port, '127.0.0.1').resume(), 'end')).resolves.toEqual([])
})
