// A long-running client. Like the recovery of real libraries, it starts again when its connection closes or its setup
// fails, and not when the broker later ends only its consumer, link or channel.
import type { Connect, Connection } from '../clients/connection.ts'
import { sleep } from '../machine/virtual-time.ts'
import type { Client } from '../script.ts'
import { type Note, Session } from './session.ts'

/** A client waits between half of this time and all of it, so that the clients recover in a different order each run. */
export const RETRY_MS_MAX = 3_000

type SetUp<Opened extends Connection> = (connection: Opened, session: Session) => Promise<unknown>

export class RecoveringClient {
  /** The sessions whose setup has succeeded. */
  readonly sessions: Session[] = []
  /** Whether the last setup that has ended was refused. */
  isRefused = false
  #isStopped = false

  /** The session that is set up and still open. */
  get current(): Session | undefined {
    return this.sessions.findLast(({ isClosed }) => !isClosed)
  }

  async run<Opened extends Connection>(
    client: Client,
    connect: Connect<Opened>,
    note: Note,
    setUp: SetUp<Opened>,
  ): Promise<void> {
    while (!this.#isStopped) {
      const session = new Session(client, connect, note)
      this.isRefused = !(await session.attempt((connection) => setUp(connection, session)))
      if (this.isRefused || this.#isStopped) void session.close()
      else {
        note(client.name, 'is ready')
        this.sessions.push(session)
        await session.closed
      }
      await sleep((RETRY_MS_MAX * (1 + Math.random())) / 2)
    }
  }

  stop(): void {
    this.#isStopped = true
    void this.current?.close()
  }
}
