/** The entries of one simulated directory, both as visible and as durable. */
import type { Random } from '@warren/kernel'
import { type CrashMode, SimInode } from './sim-inode.ts'

type DirectorySyncPoint = { readonly order: number; readonly names: ReadonlyMap<string, SimInode> }

export class SimDirectory {
  #names = new Map<string, SimInode>()
  #durableNames = new Map<string, SimInode>()
  #syncsBegun = 0
  #syncCompleted = 0

  copy(sectorBytes: number): SimDirectory {
    const copy = new SimDirectory()
    for (const [name, inode] of this.#names) copy.set(name, new SimInode(sectorBytes, inode.contents()))
    copy.completeSync(copy.beginSync())
    return copy
  }

  list(): readonly string[] {
    return [...this.#names.keys()].sort()
  }

  get(name: string): SimInode | undefined {
    return this.#names.get(name)
  }

  set(name: string, inode: SimInode): void {
    this.#names.set(name, inode)
  }

  remove(name: string): boolean {
    return this.#names.delete(name)
  }

  /** Captures the state that a sync started now will make durable. */
  beginSync(): DirectorySyncPoint {
    this.#syncsBegun += 1
    return { order: this.#syncsBegun, names: new Map(this.#names) }
  }

  completeSync(point: DirectorySyncPoint): void {
    // A later sync may have completed first.
    if (point.order < this.#syncCompleted) return
    this.#syncCompleted = point.order
    this.#durableNames = new Map(point.names)
  }

  leaveToSystem(random: Random): void {
    for (const inode of this.#names.values()) inode.leaveToSystem(random)
  }

  crash(mode: CrashMode, random: Random): void {
    const surviving = new Map<string, SimInode>()
    for (const name of new Set([...this.#names.keys(), ...this.#durableNames.keys()])) {
      const now = this.#names.get(name)
      const durable = this.#durableNames.get(name)
      const survives = now === durable || mode === 'allKept' || (mode !== 'allLost' && random.next() < 0.5)
      const inode = survives ? now : durable
      if (inode !== undefined) surviving.set(name, inode)
    }
    this.#names = surviving
    this.#durableNames = new Map(surviving)
    for (const inode of surviving.values()) inode.crash(mode, random)
  }
}
