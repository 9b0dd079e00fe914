// A machine with a node group, whose count and name can change between its starts.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { open } from '@warren/testkit/clients'
import { freePort, freePortRange, LocalNode, type LocalNodeOptions, until } from '@warren/testkit/nodes'
import type { ConfirmChannel } from 'amqplib'

const NODES_MAX = 4

export class Machine {
  node: LocalNode

  private constructor(node: LocalNode) {
    this.node = node
  }

  static async create(folder: string, head: string, options: Partial<LocalNodeOptions> = {}): Promise<Machine> {
    const cookieFile = join(folder, 'cookie')
    if (!existsSync(cookieFile)) writeFileSync(cookieFile, 'TESTCOOKIE', { mode: 0o600 })
    const ports = { amqpPort: await freePort(), clusterPort: await freePortRange(NODES_MAX) }
    return new Machine(
      new LocalNode({ name: `${head}@localhost`, folder: join(folder, head), cookieFile, ...ports, ...options }),
    )
  }

  /** The node name with its port. */
  get address(): string {
    return `${this.node.name}:${this.node.options.clusterPort}`
  }

  get log(): string {
    return readFileSync(this.node.logFile, 'utf8')
  }

  launch(nodesPerMachine: number, changes: Partial<LocalNodeOptions> = {}): void {
    this.node = new LocalNode({ ...this.node.options, nodesPerMachine, ...changes })
    this.node.start()
  }

  async start(nodesPerMachine: number, changes: Partial<LocalNodeOptions> = {}): Promise<void> {
    this.launch(nodesPerMachine, changes)
    await this.node.ready()
  }

  folderOf(number: number): string {
    return join(this.node.options.folder, ...(number === 1 ? [] : ['node-group', String(number)]))
  }

  /** The process ids of the configured nodes, in their order. */
  processIds(): number[] {
    const idOf = (_: unknown, index: number) =>
      JSON.parse(readFileSync(join(this.folderOf(index + 1), 'node.pid'), 'utf8')).pid
    return Array.from({ length: this.node.options.nodesPerMachine ?? 1 }, idOf)
  }

  /** Runs a ctl command that must succeed, without starting ctl. */
  async run(command: string, ...args: string[]) {
    const answer = await this.node.control(command, args, 60_000)
    if (answer === undefined) throw new Error(`${command} failed:\n${this.node.logTail()}`)
    return answer.value
  }

  async column(command: string, column: string): Promise<unknown[]> {
    return (await this.node.list(command, [column])).rows.map((row) => row[column])
  }

  /** The node of each client connection. */
  async nodesOfClients(): Promise<string[]> {
    return (await this.column('list_connections', 'pid')).map((pid) => /^<([^.]+)/.exec(String(pid))[1])
  }

  async withChannel<T>(use: (channel: ConfirmChannel) => Promise<T>): Promise<T> {
    const connection = await open(this.node.uri)
    try {
      return await use(await connection.createConfirmChannel())
    } finally {
      await connection.close()
    }
  }
}

export function hasExited(pid: number): boolean {
  try {
    return /\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'))
  } catch {
    return true // The process has been reaped.
  }
}

export function allExit(pids: readonly number[]): Promise<void> {
  return until('all processes of the group exit', () => pids.every(hasExited))
}
