/**
 * Removes the additional nodes beyond a lowered `nodes_per_machine`. Until then they run without clients.
 *
 * NODE-GROUP-5 A folder is marked as vacated only after its process has exited, and while no queue has a replica on its node.
 * That record precedes the removal of the member, so the next start can finish the work after a crash.
 */
import type { Config } from '@warren/config'
import { additionalNodeName, additionalNodeNumber, type Disk, GROUP_FOLDER, type NodeId } from '@warren/kernel'
import type { MemberRecord, Metadata } from '@warren/model'
import type { AppControl } from '@warren/operations'
import { isBlank, readAnyIdentity } from '../identity-file.ts'
import { listGroupFolders, nodeNumbersOf, openGroupFolder, VACATED_SUFFIX } from './group-disks.ts'
import { savedOnDisk } from './saved-on-disk.ts'
import type { ReadPorts } from './stored-metadata.ts'

type App = Pick<AppControl, 'metadata' | 'barrier' | 'forgetMember' | 'view'>

interface SurplusDependencies extends Pick<ReadPorts, 'crc32' | 'clock' | 'log'> {
  readonly config: Pick<Config, 'nodeName' | 'nodesPerMachine' | 'dataDirectory'>
  readonly disk: Disk
  /** Whether a queue depends on a replica on the member. */
  readonly isNeeded: (metadata: Metadata, id: NodeId) => Promise<boolean>
}

export class SurplusNodes {
  /** The nodes that have lost their data, and have yet to replace their member. No start waits for them. */
  readonly unjoined = new Set<number>()
  readonly #dependencies: SurplusDependencies
  /** The folders of the group, as of the latest listing. */
  #folders: readonly string[] = []

  constructor(dependencies: SurplusDependencies) {
    this.#dependencies = dependencies
  }

  /** A folder that the supervisor has created counts from the next `dropUnused` or `removeVacated` on. */
  get numbers(): readonly number[] {
    const { nodesPerMachine } = this.#dependencies.config
    return nodeNumbersOf(this.#folders).filter((number) => number > nodesPerMachine && !this.unjoined.has(number))
  }

  /** A node that has never joined is not started again, because the operator may have lowered the count after its failure. */
  async dropUnused(app: App): Promise<void> {
    this.unjoined.clear()
    await this.#list()
    for (const number of this.numbers) {
      const identity = await readAnyIdentity(await openGroupFolder(this.#dependencies.disk, number))
      const isUnused = identity === undefined ? this.member(app, number) === undefined : isBlank(identity)
      if (isUnused && !(await this.#hasReplica(app, number))) await this.#recordVacated(number)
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
    const suffix = `.forgotten-${Math.floor(this.#dependencies.clock.wallMs())}`
    await this.#rename(`${number}`, `${number}${suffix}`)
    this.#dependencies.log.error('node group: the cluster has removed an additional node: its data is set aside', {
      folder: this.#path(number) + suffix,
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
    const saved = await savedOnDisk(await openGroupFolder(this.#dependencies.disk, number), this.#dependencies)
    if (saved.some(({ waitsFor }) => waitsFor !== undefined))
      throw new Error('the node holds publishes without confirms that wait for an unavailable queue')
    if (saved.length > 0) throw new Error('the node has messages that are saved for republishing')
    await this.#recordVacated(number)
  }

  async removeVacated(app: App): Promise<void> {
    const { config, disk, log } = this.#dependencies
    await this.#list()
    for (const number of nodeNumbersOf(this.#folders, VACATED_SUFFIX)) {
      const node = additionalNodeName(config.nodeName, number)
      const member = this.member(app, number)
      if (await this.#hasReplica(app, number)) {
        // A policy or an operator has chosen the stopped node since. It runs again, and is vacated once more.
        await this.#rename(`${number}${VACATED_SUFFIX}`, `${number}`)
        continue
      }
      const forgotten = member && (await app.forgetMember(member.id))
      if (forgotten?.ok === false) throw new Error(`${node} was not removed from the cluster: ${forgotten.error.kind}`)
      const group = await disk.subdirectory(GROUP_FOLDER)
      await group.removeDirectory(`${number}${VACATED_SUFFIX}`)
      await group.syncDirectory()
      log.info('node group: surplus node removed', { node })
    }
  }

  async #hasReplica(app: App, number: number): Promise<boolean> {
    const id = this.member(app, number)?.id
    return id !== undefined && this.#dependencies.isNeeded(app.metadata, id)
  }

  /** The member may still have the name from before a rename of the first node. */
  member({ metadata }: App, number: number): MemberRecord | undefined {
    const { nodeName } = this.#dependencies.config
    return [...metadata.allMembers()].find(
      ({ name, firstNode }) => firstNode === nodeName && additionalNodeNumber(name) === number,
    )
  }

  #recordVacated(number: number): Promise<void> {
    return this.#rename(`${number}`, `${number}${VACATED_SUFFIX}`)
  }

  async #rename(name: string, newName: string): Promise<void> {
    const group = await this.#dependencies.disk.subdirectory(GROUP_FOLDER)
    await group.rename(name, newName)
    await group.syncDirectory()
    await this.#list()
  }

  async #list(): Promise<void> {
    this.#folders = await listGroupFolders(this.#dependencies.disk)
  }

  /** For logs and errors. */
  #path(number: number): string {
    return `${this.#dependencies.config.dataDirectory}/${GROUP_FOLDER}/${number}`
  }
}
