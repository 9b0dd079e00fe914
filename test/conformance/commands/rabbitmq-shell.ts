// RabbitMQ's programs, all in the one process of rabbitmq-shell.exs: each start of Erlang would take a second.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import type { RabbitmqNode } from '@warren/testkit/rabbitmq'
import type { CommandOutcome } from './command-target.ts'

const SCRIPT = join(import.meta.dirname, 'rabbitmq-shell.exs')
const START_MS = 120_000
/** Before each message: its length. */
const LENGTH_BYTES = 4
/** Before what a program printed: its exit code, and how much of the rest is standard output. */
const ANSWER_HEAD_BYTES = 8

export class RabbitmqShell {
  readonly #socket: Socket
  #received = Buffer.alloc(0)

  constructor(socket: Socket) {
    this.#socket = socket
  }

  /** With the environment and the cookie of `node`. */
  static async start(node: RabbitmqNode): Promise<RabbitmqShell> {
    const server = createServer().listen(0, '127.0.0.1')
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo // It listens on a port.
    const [rabbitmqctl, environment] = node.programOf('rabbitmqctl')
    const child = spawn(rabbitmqctl, ['exec', `Code.eval_file("${SCRIPT}")`, '--offline'], {
      env: { ...environment, WALK_PORT: String(port) },
      stdio: ['ignore', 'inherit', 'inherit'],
    })
    try {
      const [socket] = (await once(server, 'connection', { signal: AbortSignal.timeout(START_MS) })) as [Socket]
      return new RabbitmqShell(socket)
    } catch (error) {
      child.kill('SIGKILL')
      throw error
    } finally {
      server.close()
    }
  }

  async run(program: string, args: readonly string[], input: string): Promise<CommandOutcome> {
    this.#socket.write(
      behindLength(Buffer.concat([program, input, ...args].map((text) => behindLength(Buffer.from(text))))),
    )
    const answer = await this.#answer()
    const stdoutEnd = ANSWER_HEAD_BYTES + answer.readUInt32BE(4)
    return {
      exitCode: answer.readInt32BE(0),
      stdout: answer.toString('utf8', ANSWER_HEAD_BYTES, stdoutEnd),
      stderr: answer.toString('utf8', stdoutEnd),
    }
  }

  /** Its process ends by that. */
  close(): void {
    this.#socket.destroy()
  }

  async #answer(): Promise<Buffer> {
    for (;;) {
      const end = this.#received.length < LENGTH_BYTES ? Number.NaN : LENGTH_BYTES + this.#received.readUInt32BE(0)
      if (this.#received.length >= end) {
        const answer = this.#received.subarray(LENGTH_BYTES, end)
        this.#received = this.#received.subarray(end)
        return answer
      }
      const [chunk] = (await once(this.#socket, 'data')) as [Buffer]
      this.#received = Buffer.concat([this.#received, chunk])
    }
  }
}

function behindLength(bytes: Buffer): Buffer {
  const length = Buffer.alloc(LENGTH_BYTES)
  length.writeUInt32BE(bytes.length)
  return Buffer.concat([length, bytes])
}
