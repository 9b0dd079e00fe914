// Warren or RabbitMQ processes, each in its own network namespace, with one folder for all their files.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { Volume } from '../hardware/index.ts'
import { nodeNumber } from '../nodes/index.ts'
import { startDelayRelay } from '../relay/index.ts'
import { isLeftOver, Namespaces } from './namespaces.ts'

const OUR_FOLDER = /^warren-network-(?<pid>\d+)-/

interface NetworkedNode {
  signal(signal: NodeJS.Signals): void
  /** Sends SIGKILL. */
  kill(): Promise<void>
}

/** The environment in which nodes are created. */
export interface NodePlace {
  readonly namespaces: Namespaces
  /** The folder is removed with the nodes. */
  readonly folder: string
}

export class NetworkedNodes<Node extends NetworkedNode> implements NodePlace {
  readonly nodes: readonly Node[]
  readonly namespaces: Namespaces
  readonly folder: string
  readonly volumes: Volume[] = []
  readonly #onExit = (): void => {
    for (const volume of this.volumes) volume.detach()
    rmSync(this.folder, { recursive: true, force: true })
  }

  private constructor(namespaces: Namespaces, make: (number: number, place: NodePlace) => Node) {
    this.namespaces = namespaces
    this.folder = temporaryFolder()
    process.once('exit', this.#onExit) // Runs after the namespaces' handler, which ends the nodes.
    this.nodes = Array.from({ length: namespaces.count }, (_, i) => make(i + 1, this))
  }

  /** Creates the nodes without starting them. */
  static async make<Node extends NetworkedNode>(
    count: number,
    make: (number: number, place: NodePlace) => Node,
  ): Promise<NetworkedNodes<Node>> {
    return new NetworkedNodes(await Namespaces.create(count), make)
  }

  /** Runs `start`, and closes the nodes if it fails. */
  async started(start: () => Promise<void>): Promise<void> {
    try {
      await start()
    } catch (error) {
      await this.close()
      throw error
    }
  }

  /** Delays the connections to `ports`, by default between all nodes. Call it once, before the nodes start. */
  async delayLinks(
    ports: readonly number[],
    roundTripMs: number,
    isDelayed: (from: number, to: number) => boolean = (from, to) => from !== to,
  ): Promise<void> {
    const routes = await this.namespaces.routeThroughHub(isDelayed)
    for (const port of ports) await startDelayRelay(this.namespaces.launcher('hub'), { routes, port, roundTripMs })
  }

  /** Mounts a volume that is removed with the nodes. */
  addVolume(path: string): void {
    this.volumes.push(new Volume(dirname(path), basename(path)))
  }

  node(number: number): Node {
    return nodeNumber(this.nodes, number)
  }

  async close(): Promise<void> {
    for (const node of this.nodes) node.signal('SIGCONT')
    // Kills the nodes, because a graceful stop can take long in a cluster that has not recovered.
    await Promise.all(this.nodes.map((node) => node.kill()))
    this.namespaces.remove()
    process.off('exit', this.#onExit)
    this.#onExit()
  }
}

/** Also removes the folders of earlier runs that were killed. */
function temporaryFolder(): string {
  for (const name of readdirSync(tmpdir())) {
    if (!isLeftOver(OUR_FOLDER.exec(name))) continue
    Volume.detachAllIn(join(tmpdir(), name))
    rmSync(join(tmpdir(), name), { recursive: true, force: true })
  }
  return mkdtempSync(join(tmpdir(), `warren-network-${process.pid}-`))
}
