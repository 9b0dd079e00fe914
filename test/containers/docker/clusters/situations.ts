// The situations that every cluster deployment meets. After each, all nodes must serve the same confirmed messages.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { present } from '../../programs.ts'
import { countMessages, MESSAGES, publish, withChannel } from '../containers.ts'
import { waitFor } from '../engine.ts'
import type { Project } from './project.ts'

const [USER, PASSWORD, VHOST] = ['checker', 'checker', 'checked']
/** Long enough for a node to look for the nodes that start after it. */
const START_GAP_MS = 1_000
const RETRY_MS = 1_000

export class Situations {
  readonly #project: Project
  readonly #nodes: string[]

  /** `nodes`: the services of the first start. */
  constructor(project: Project, nodes: readonly string[]) {
    this.#project = project
    this.#nodes = [...nodes]
  }

  async firstStart(): Promise<void> {
    const first = present(this.#nodes[0], 'a node')
    const ctl = (...args: string[]) => this.#project.ctl(first, ...args)
    await this.#project.create(...this.#nodes)
    await this.#retry('the cluster has formed', () => ctl('await_online_nodes', String(this.#nodes.length), '-t', '10'))

    await ctl('add_vhost', VHOST)
    await ctl('add_user', USER, PASSWORD)
    await ctl('set_permissions', '-p', VHOST, USER, '.*', '.*', '.*')
    await this.#retry('all nodes accept clients', async () => {
      for (const node of this.#nodes) await withChannel(await this.#url(node), async () => undefined)
    })
    await publish(await this.#url(first))
    await this.awaitOneCluster()
  }

  /** Kills all nodes at once, or with `graceSeconds` stops one after another. Then starts them in `order`. */
  async restart(order: readonly string[], graceSeconds = 0): Promise<void> {
    if (graceSeconds === 0) await this.#project.stop(this.#nodes, 0)
    else for (const node of this.#nodes) await this.#project.stop([node], graceSeconds)
    for (const node of order) {
      await this.#project.start(node)
      await sleep(START_GAP_MS)
    }
    await this.awaitOneCluster()
  }

  /** The empty node must rejoin, and get its replica back, without an operator. */
  async wipe(node: string): Promise<void> {
    const project = this.#project
    await project.wipe(node)
    await project.create(node)
    await this.awaitOneCluster()
    await this.#retry('the replica is restored', async () => {
      const [queue] = JSON.parse(await project.ctl(node, 'list_queues', '-p', VHOST, '--formatter', 'json', 'sync_set'))
      assert.equal(queue.sync_set.length, this.#nodes.length)
    })
  }

  async add(node: string): Promise<void> {
    this.#nodes.push(node)
    await this.#project.create(node)
    await this.awaitOneCluster()
  }

  awaitOneCluster(): Promise<void> {
    return this.#retry('all nodes serve the confirmed messages', async () => {
      for (const node of this.#nodes) {
        const url = await this.#url(node)
        assert.equal(await countMessages(url), MESSAGES, `messages on ${node}`)
        await withChannel(url, (channel) => channel.assertQueue('', { exclusive: true })) // This needs a majority.
      }
    })
  }

  /** Repeats `check` until it passes after the entry scripts have finished. Fails at once if a container exits. */
  async #retry(what: string, check: () => Promise<unknown>): Promise<void> {
    let cause: unknown
    let exited: string | undefined
    await waitFor(what, async () => {
      try {
        await check()
        for (const node of this.#nodes) assert(!(await this.#project.isPreparing(node)), `${node} is in its script`)
        return true
      } catch (error) {
        cause = error
        await sleep(RETRY_MS)
        for (const node of this.#nodes) if (await this.#project.hasExited(node)) exited = node
        return exited !== undefined
      }
    }).catch((error: Error) => {
      throw new Error(error.message, { cause })
    })
    assert.equal(exited, undefined, `${exited} has exited`)
  }

  async #url(node: string): Promise<string> {
    const address = await this.#project.address(node)
    assert(address !== '', `${node} is not running`)
    return `amqp://${USER}:${PASSWORD}@${address}/${VHOST}`
  }
}
