// The floors of the `streams` benchmark, without a broker: publishing appends the messages' bytes to a file and syncs
// them, and replay is a bare Node process that sends this file.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, fdatasyncSync, mkdtempSync, openSync, rmSync, statSync, writeFileSync, writeSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { appendToMany, timeOverwrites } from './disk-floor.ts'
import { LoadSocket, type PublishLoad, type StreamSystem } from './load.ts'

const SENDER_FLAG = '--send-file'
const READ_BYTES = 1_048_576

if (process.argv[2] === SENDER_FLAG) {
  const server = createServer((socket) => void sendFile(process.argv[3] ?? '', socket))
  server.listen(0, '127.0.0.1', () => process.send?.((server.address() as AddressInfo).port))
  process.once('disconnect', () => process.exit())
}

export async function startBareNode(): Promise<StreamSystem> {
  const folder = mkdtempSync(join(tmpdir(), 'warren-floor-'))
  const path = join(folder, 'segment')
  const sender = fork(import.meta.filename, [SENDER_FLAG, path])
  const [port] = await once(sender, 'message')
  return {
    name: 'bare Node',
    processId: sender.pid,
    publishesInLoad: true,
    reset: async () => writeFileSync(path, ''),
    publish: async (load) => appendAndSync(path, load),
    async replay(messages) {
      const connection = new LoadSocket(Number(port))
      let missing = statSync(path).size
      await connection.until<void>((done) => {
        connection.onBytes = ({ length }) => {
          missing -= length
          if (missing === 0) done()
        }
      })
      connection.socket.destroy()
      return messages
    },
    queueLatency: (seconds) => timeOverwrites(folder, seconds),
    keepBusy: (isOver) => appendToMany(folder, isOver),
    async stop() {
      sender.kill()
      rmSync(folder, { recursive: true, force: true })
    },
  }
}

/** Each sync covers a whole window of messages, which is the most that a broker could gather. */
function appendAndSync(path: string, { messageBytes, unconfirmedMax, messagesMax, endMs }: PublishLoad): number {
  const block = Buffer.alloc(messageBytes * unconfirmedMax, 'x')
  const file = openSync(path, 'a')
  let messages = 0
  for (; messages < messagesMax && performance.now() < endMs; messages += unconfirmedMax) {
    writeSync(file, block)
    fdatasyncSync(file)
  }
  closeSync(file)
  return messages
}

/** Reads the next block while the previous one is sent. */
async function sendFile(path: string, socket: Socket): Promise<void> {
  await using file = await open(path)
  let [filling, sending] = [Buffer.allocUnsafeSlow(READ_BYTES), Buffer.allocUnsafeSlow(READ_BYTES)]
  let sent: Promise<unknown> = Promise.resolve()
  for (;;) {
    const [{ bytesRead }] = await Promise.all([file.read(filling, 0, READ_BYTES), sent])
    if (bytesRead === 0) return
    ;[filling, sending] = [sending, filling]
    sent = new Promise((resolve) => socket.write(sending.subarray(0, bytesRead), resolve))
  }
}
