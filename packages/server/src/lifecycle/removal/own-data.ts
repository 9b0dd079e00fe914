/** Tells a node's own data from what its configuration creates, and would create again after a reset (SEPARATE-4). */

import { type Disk, errorMessage } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import { MessageLog } from '@warren/storage'
import { openStreamStorage } from '@warren/streams'
import { type Identity, readAnyIdentity } from '../identity-file.ts'
import type { IdentityStore } from '../identity-store.ts'
import { openGroupFolders } from './group-disks.ts'
import { type ReadPorts, readStoredMetadata } from './stored-metadata.ts'

/** Stands for any definitions. No client or operator can change them during an import, which a stop can interrupt. */
const IMPORTING = 'importing'
/** The logs are only read, so the size has no effect. */
const STREAM_SETTINGS = { segmentBytes: 2 ** 29 }

interface OwnDataDependencies extends ReadPorts {
  readonly identity: IdentityStore
  readonly disk: Disk
  /** Whether `load_definitions` is set. Without it, a reset would not restore the definitions of an earlier import. */
  readonly hasDefinitionsFile: boolean
  /** Whether the metadata has only the default user and vhost, as they are configured. */
  readonly hasOnlyDefaults: (metadata: Metadata) => boolean
  readonly hashOf: (metadata: Metadata) => string
}

export class OwnData {
  readonly #dependencies: OwnDataDependencies

  constructor(dependencies: OwnDataDependencies) {
    this.#dependencies = dependencies
  }

  /** Precedes the import of `load_definitions` on a node that may be reset automatically. */
  async beginImport(metadata: Metadata): Promise<void> {
    await this.#store(this.isOnlyConfigured(metadata) ? IMPORTING : undefined)
  }

  /**
   * Precedes the import on any other node without peers. Only an import into an empty node is recorded, so that a
   * restart does not hash the definitions, which takes seconds for a million queues.
   */
  async beginStandaloneImport(metadata: Metadata): Promise<void> {
    if (this.#dependencies.hasOnlyDefaults(metadata)) await this.#store(IMPORTING)
  }

  /**
   * Must be called before the node serves, in every start, because an earlier one may have left its import unfinished.
   * `fileHash` is undefined without `load_definitions`.
   */
  async endImport(metadata: Metadata, fileHash: string | undefined): Promise<void> {
    const { identity, hashOf } = this.#dependencies
    const { configuredHash, configuredFileHash } = identity.now
    if (fileHash !== undefined && configuredHash === IMPORTING)
      await identity.keep({ ...identity.now, configuredHash: hashOf(metadata), configuredFileHash: fileHash })
    // Without the files that they came from, the node may have the only copy of the definitions.
    else if (fileHash === undefined || fileHash !== configuredFileHash) await this.#store(undefined)
  }

  /** Only while the application is stopped. Undefined if the data cannot be read. */
  async storedHash(): Promise<string | undefined> {
    const { identity, disk, hashOf } = this.#dependencies
    const metadata = await readStoredMetadata(disk, identity.now.id, this.#dependencies)
    return metadata && hashOf(metadata)
  }

  /**
   * Only while the application is stopped. False if the data cannot be read. Definitions with one of the `sharedHashes`
   * are not the node's own either (IMAGE-3).
   */
  async isEmpty(sharedHashes: readonly string[] = []): Promise<boolean> {
    const { identity, disk, hashOf, log } = this.#dependencies
    const metadata = await readStoredMetadata(disk, identity.now.id, this.#dependencies)
    if (metadata === undefined) return false
    const isShared = sharedHashes.length > 0 && sharedHashes.includes(hashOf(metadata))
    if (!isShared && !this.isOnlyConfigured(metadata)) return false
    try {
      if (metadata.queueCount === 0) return true
      for (const folder of await openGroupFolders(disk)) {
        const additional = await readAnyIdentity(folder)
        if (additional !== undefined && (await this.#hasMessages(folder, additional))) return false
      }
      return !(await this.#hasMessages(disk, identity.now))
    } catch (error) {
      log.warn('cannot read the stored messages: this node is not reset automatically', { reason: errorMessage(error) })
      return false
    }
  }

  /** Whether the definitions are only the defaults, or those of `load_definitions`. */
  isOnlyConfigured(metadata: Metadata): boolean {
    const { identity, hasDefinitionsFile, hasOnlyDefaults, hashOf } = this.#dependencies
    const { configuredHash, contacts } = identity.now
    // Another member may have messages in the imported queues.
    if (!hasDefinitionsFile || configuredHash === undefined || contacts.length > 0) return hasOnlyDefaults(metadata)
    return configuredHash === IMPORTING || configuredHash === hashOf(metadata)
  }

  async #store(configuredHash: string | undefined): Promise<void> {
    const { identity } = this.#dependencies
    if (identity.now.configuredHash !== configuredHash) await identity.keep({ ...identity.now, configuredHash })
  }

  async #hasMessages(disk: Disk, { id, messageLogId: nodeId = id }: Identity): Promise<boolean> {
    const { crc32, clock, drawSalt, pause, log } = this.#dependencies
    const read = async (onFailure: (error: unknown) => void): Promise<boolean> => {
      const ports = { crc32, log, onFailure }
      const folder = await disk.subdirectory('messages')
      const opened = await MessageLog.open({ ...ports, disk: folder, nodeId, salt: drawSalt(), pause })
      const hasQueued = [...opened.recovered.values()].some(({ indexes }) => indexes.length > 0)
      await opened.log.close()
      if (hasQueued) return true

      const { store, released } = await openStreamStorage({ ...ports, disk, clock })
      try {
        for (const name of store.names) if ((await store.openLog(name, STREAM_SETTINGS)).endOffset > 0) return true
        return false
      } finally {
        await released.close()
        await store.close()
      }
    }
    return new Promise((resolve, reject) => read(reject).then(resolve, reject))
  }
}
