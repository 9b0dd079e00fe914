// A minimal STOMP 1.2 client on a TCP socket or a WebSocket, for frames whose bodies contain no NUL.
import { connect, type Socket } from 'node:net'
import { until } from '@warren/testkit/nodes'
import { onTestFinished } from 'vitest'
import { WebSocket } from 'ws'

export class StompSocket {
  isClosed = false
  /** For a WebSocket: its close code, and whether each message was binary. */
  closeCode: number | undefined
  readonly binary: boolean[] = []
  readonly #write: (text: string) => void
  #input = ''

  /** A WebSocket must be open. */
  constructor(socket: Socket | WebSocket) {
    const isWeb = socket instanceof WebSocket
    this.#write = (text) => (isWeb ? socket.send(Buffer.from(text, 'latin1')) : socket.write(text, 'latin1'))
    socket.on(isWeb ? 'message' : 'data', (chunk: Buffer, isBinary: boolean) => {
      this.#input += chunk.toString('latin1')
      this.binary.push(isBinary)
    })
    socket.on('error', () => undefined) // 'close' follows.
    socket.on('close', (code: number) => {
      this.isClosed = true
      this.closeCode = code
    })
    onTestFinished(() => void (isWeb ? socket.terminate() : socket.destroy()))
  }

  static async open(port: number, headers: Record<string, string> = {}, host = '127.0.0.1'): Promise<StompSocket> {
    const client = new StompSocket(connect(port, host))
    const { command, body } = await client.logIn(headers)
    if (command !== 'CONNECTED') throw new Error(body)
    return client
  }

  logIn(headers: Record<string, string> = {}) {
    return this.send('CONNECT', { 'accept-version': '1.2', ...headers }).next()
  }

  send(command: string, headers: Record<string, string | number> = {}, body = ''): this {
    const lines = Object.entries(headers).map(([name, value]) => `${name}:${value}\n`)
    this.#write(`${command}\n${lines.join('')}\n${body}\0`)
    return this
  }

  async next(): Promise<{ command: string; headers: Record<string, string>; body: string }> {
    await until('a STOMP frame arrives', () => this.#input.includes('\0'))
    const [, head = '', body = '', rest = ''] = /^\n*(.*?)\n\n(.*?)\0(.*)$/s.exec(this.#input) ?? []
    const [command = '', ...lines] = head.split('\n')
    this.#input = rest
    return { command, headers: Object.fromEntries(lines.map((line) => line.split(/:(.*)/s, 2))), body }
  }

  closed(): Promise<void> {
    return until('the STOMP connection is closed', () => this.isClosed)
  }
}
