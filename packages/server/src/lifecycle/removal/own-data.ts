/** Distinguishes a node's own data from the definitions that its configuration would create again (SEPARATE-4). */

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

const HAS_MESSAGES = 'the queues have messages'
const NOT_IMPORTED = 'the definitions are not only those of an import of load_definitions into an empty standalone node'

interface OwnDataDependencies extends ReadPorts {
  readonly identity: IdentityStore
  readonly disk: Disk
  /** Why the configuration, as it is now, would not create all of these definitions again. Never rejects. */
  readonly whyNotConfigured: (metadata: Metadata) => Promise<string | undefined>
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
    const isUnchanged = this.#dependencies.hasOnlyDefaults(metadata) || this.#isAsImported(metadata)
    await this.#store(isUnchanged ? IMPORTING : undefined)
  }

  /**
   * Precedes the import on any other node without peers. Only an import into an empty node is recorded, so that a
   * restart does not hash the definitions, which takes seconds for a million queues.
   */
  async beginStandaloneImport(metadata: Metadata): Promise<void> {
    if (this.#dependencies.hasOnlyDefaults(metadata)) await this.#store(IMPORTING)
  }

  /** Must precede serving in every start, because an earlier start may have left its import unfinished. */
  async endImport(metadata: Metadata): Promise<void> {
    const { identity, hashOf } = this.#dependencies
    if (identity.now.configuredHash === IMPORTING) await this.#store(hashOf(metadata))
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
    return (await this.whyNotEmpty(sharedHashes)) === undefined
  }

  /** As `isEmpty`, but returns the reason for an operator. */
  async whyNotEmpty(sharedHashes: readonly string[] = []): Promise<string | undefined> {
    const { identity, disk, hashOf, log } = this.#dependencies
    const metadata = await readStoredMetadata(disk, identity.now.id, this.#dependencies)
    if (metadata === undefined) return 'the stored definitions cannot be read'
    const isShared = sharedHashes.length > 0 && sharedHashes.includes(hashOf(metadata))
    const reason = isShared ? undefined : await this.whyDefinitionsAreKept(metadata)
    if (reason !== undefined || metadata.queueCount === 0) return reason
    try {
      for (const folder of await openGroupFolders(disk)) {
        const additional = await readAnyIdentity(folder)
        if (additional !== undefined && (await this.#hasMessages(folder, additional))) return HAS_MESSAGES
      }
      return (await this.#hasMessages(disk, identity.now)) ? HAS_MESSAGES : undefined
    } catch (error) {
      log.warn('cannot read the stored messages: this node is not reset automatically', { reason: errorMessage(error) })
      return 'the stored messages cannot be read'
    }
  }

  /** Undefined if the definitions are only the defaults, or imported ones that `load_definitions` still provides. */
  async whyDefinitionsAreKept(metadata: Metadata): Promise<string | undefined> {
    const { hasOnlyDefaults, whyNotConfigured, log } = this.#dependencies
    if (hasOnlyDefaults(metadata)) return undefined
    // The files may have changed since the import, also while the node runs.
    const reason = this.#isAsImported(metadata) ? await whyNotConfigured(metadata) : NOT_IMPORTED
    if (reason !== undefined) log.info('this node keeps its definitions: only an operator can reset it', { reason })
    return reason
  }

  /** Whether no client or operator has changed the definitions since they were imported. */
  #isAsImported(metadata: Metadata): boolean {
    const { identity, hashOf } = this.#dependencies
    const { configuredHash, contacts } = identity.now
    // Another member may have messages in the imported queues.
    if (configuredHash === undefined || contacts.length > 0) return false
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
