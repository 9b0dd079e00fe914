// Slow or hung disks and slow name lookups for real processes of any broker. Needs Linux with glibc, and a C compiler.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export interface HardwareFaults {
  /** Blocks every write and sync. */
  readonly isHung?: boolean
  readonly syncMs?: number
  readonly lookupMs?: number
}

export class DegradableHardware {
  readonly #folder = mkdtempSync(join(tmpdir(), 'warren-hardware-'))
  readonly #library = join(this.#folder, 'degrade.so')

  static isSupported(): boolean {
    return process.platform === 'linux' && spawnSync('cc', ['--version']).status === 0
  }

  constructor() {
    execFileSync('cc', ['-shared', '-fPIC', '-o', this.#library, join(import.meta.dirname, 'degrade.c'), '-ldl'])
  }

  /** The prefix of the commands of node `number`, which starts healthy. Its disk has the paths that begin with `path`. */
  launcher(number: number, path: string): readonly string[] {
    const file = this.#faultsFile(number)
    writeFileSync(file, encoded({}))
    return ['env', `LD_PRELOAD=${this.#library}`, `DEGRADED_FAULTS=${file}`, `DEGRADED_PATH=${path}`]
  }

  /** Replaces the faults of a node. */
  degrade(number: number, faults: HardwareFaults): void {
    // The node has mapped the file, so it must not be truncated.
    writeFileSync(this.#faultsFile(number), encoded(faults), { flag: 'r+' })
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true, force: true })
  }

  #faultsFile(number: number): string {
    return join(this.#folder, `faults-${number}`)
  }
}

/** The layout of `struct faults` in degrade.c. */
function encoded({ isHung = false, syncMs = 0, lookupMs = 0 }: HardwareFaults): Int32Array {
  return Int32Array.of(Number(isHung), syncMs, lookupMs)
}
