/**
 * Removes the additional nodes beyond a lowered `nodes_per_machine`. Until then they run without clients.
 *
 * NODE-GROUP-5 A folder is marked as vacated only after its process has exited, and while no queue has a replica on its node.
 * The mark precedes the removal of the member, so the next start can finish the work after a crash.
 */
import { rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { additionalNodeName, additionalNodeNumber, type Config, GROUP_FOLDER } from '@warren/config'
import type { Disk, Log } from '@warren/kernel'
import type { MemberRecord } from '@warren/model'
import { type AppControl, dependsOnNode, findQueue } from '@warren/operations'
import { isBlank, readAnyIdentity } from '../identity-file.ts'
import { groupFolderNumbers, openGroupFolder, VACATED_SUFFIX } from '../../node/group/group-folders.ts'
import { savedOnDisk } from './saved-on-disk.ts'

type App = Pick<AppControl, 'metadata' | 'barrier' | 'forgetMember' | 'view'>

interface SurplusDependencies {
  readonly config: Config
  readonly disk: Disk
  readonly log: Log
}

export class SurplusNodes {
  /** The nodes that have lost their data, and have yet to replace their member. No start waits for them. */
  readonly unjoined = new Set<number>()
  readonly #dependencies: SurplusDependencies

  constructor(dependencies: SurplusDependencies) {
    this.#dependencies = dependencies
  }

  get numbers(): readonly number[] {
    const { dataDirectory, nodesPerMachine } = this.#dependencies.config
    return groupFolderNumbers(dataDirectory).filter((number) => number > nodesPerMachine && !this.unjoined.has(number))
  }

  /** A node that has never joined is not started again, because the operator may have lowered the count after its failure. */
  async dropUnused(app: App): Promise<void> {
    this.unjoined.clear()
    for (const number of this.numbers) {
      const identity = await readAnyIdentity(await openGroupFolder(this.#dependencies.disk, number))
      const isUnused = identity === undefined ? this.member(app, number) === undefined : isBlank(identity)
      if (isUnused && !(await this.#hasReplica(app, number))) await this.#mark(number)
      else if (identity === undefined || isBlank(identity)) this.unjoined.add(number)
    }
    await this.removeVacated(app)
  }

  /** The surplus members without data, as on a machine that has returned with an empty disk and a lower count. */
  async wiped(app: App): Promise<readonly number[]> {
    const { config } = this.#dependencies
    const find = (): readonly number[] =>
      [...app.metadata.allMembers()]
        .flatMap(({ name, firstNode }) => (firstNode === config.nodeName ? additionalNodeNumber(name) : []))
        .filter((number) => number > config.nodesPerMachine && !this.numbers.includes(number))
    if (find().length === 0) return []

    const barrier = await app.barrier()
    if (!barrier.ok) throw new Error(barrier.error.text)
    return find()
  }

  /** The folder of a node that the cluster has removed may have messages that no other node has. */
  async setAside(app: App, number: number): Promise<void> {
    const member = this.member(app, number)
    // A blank node would replace that member, and empty its queues.
    if (member !== undefined)
      throw new Error(`a peer denies that ${this.#path(number)} has the data of member ${member.name}`)
    const folder = `${this.#path(number)}.forgotten-${Date.now()}`
    await rename(this.#path(number), folder)
    await this.#sync()
    this.#dependencies.log.error('node group: the cluster has removed an additional node: its data is set aside', {
      folder,
    })
  }

  /** Throws in what may be a partition. If this side lost it, the node would be a member again, without its folder. */
  checkUndivided(app: App): void {
    const { reaches } = app.view()
    const absent = [...app.metadata.members()].find(({ role, name }) => role === 'disc' && !reaches.includes(name))
    if (absent !== undefined) throw new Error(`disc node ${absent.name} is unreachable`)
  }

  /** NODE-GROUP-5. The node's process must have exited. Rejects if the node is still needed. */
  async markVacated(app: App, number: number): Promise<void> {
    const barrier = await app.barrier()
    if (!barrier.ok) throw new Error(barrier.error.text)
    this.checkUndivided(app)
    if (await this.#hasReplica(app, number)) throw new Error('a queue still has a replica on the node')
    const saved = await savedOnDisk(await openGroupFolder(this.#dependencies.disk, number))
    if (saved.length > 0) throw new Error('the node has messages that are saved for republishing')
    await this.#mark(number)
  }

  async removeVacated(app: App): Promise<void> {
    const { config, log } = this.#dependencies
    for (const number of groupFolderNumbers(config.dataDirectory, VACATED_SUFFIX)) {
      const node = additionalNodeName(config.nodeName, number)
      const member = this.member(app, number)
      if (await this.#hasReplica(app, number)) {
        // A policy or an operator has chosen the stopped node since. It runs again, and is vacated once more.
        await rename(this.#path(number) + VACATED_SUFFIX, this.#path(number))
        continue
      }
      const forgotten = member && (await app.forgetMember(member.id))
      if (forgotten?.ok === false) throw new Error(`${node} was not removed from the cluster: ${forgotten.error.kind}`)
      await rm(this.#path(number) + VACATED_SUFFIX, { recursive: true })
      await this.#sync()
      log.info('node group: surplus node removed', { node })
    }
  }

  async #hasReplica(app: App, number: number): Promise<boolean> {
    const id = this.member(app, number)?.id
    if (id === undefined) return false
    return (await findQueue(app.metadata, (queue) => dependsOnNode(queue, id))) !== undefined
  }

  /** The member may still have the name from before a rename of the first node. */
  member({ metadata }: App, number: number): MemberRecord | undefined {
    const { nodeName } = this.#dependencies.config
    return [...metadata.allMembers()].find(
      ({ name, firstNode }) => firstNode === nodeName && additionalNodeNumber(name) === number,
    )
  }

  async #mark(number: number): Promise<void> {
    await rename(this.#path(number), this.#path(number) + VACATED_SUFFIX)
    await this.#sync()
  }

  async #sync(): Promise<void> {
    await (await this.#dependencies.disk.subdirectory(GROUP_FOLDER)).syncDirectory()
  }

  #path(number: number): string {
    return join(this.#dependencies.config.dataDirectory, GROUP_FOLDER, String(number))
  }
}
