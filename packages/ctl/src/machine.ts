/** What a run of `ctl` finds around it on this machine: files, processes, and the nodes that it may ask. */
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { addBootIntent, homeDirectory, listRegisteredNodes, readBootIntent, readStoppedNode } from '@warren/node-files'
import { executeControl, findNode } from '@warren/rpc/client'
import type { CtlRun } from './run/ctl-run.ts'

type Machine = Omit<CtlRun, 'program' | 'argv' | 'output' | 'password'>

const STANDARD_INPUT = 0

/** `writeText`: takes what belongs on standard output and no formatter has seen. */
export function thisMachine(writeText: (text: string) => void): Machine {
  return {
    environment: process.env,
    hostName: hostname(),
    homeDirectory: homeDirectory(),
    osProcessId: process.pid,
    version: ownVersion(),
    processes: { readFile: readIfThere, isAlive, sleep: (delayMs) => sleep(delayMs) },
    definitionFiles: {
      read: (file) => readIfThere(file === '-' ? STANDARD_INPUT : file),
      readBytes: (file) => bytesIfThere(file === '-' ? STANDARD_INPUT : file),
      filesIn,
      hasFolder: (folder) => existsSync(folder),
      write: (file, text) => writeDefinitions(file, text, writeText),
    },
    localNodes: async () => (await listRegisteredNodes()).map((node) => node.name),
    stoppedNodes: {
      workingDirectory: process.cwd(),
      readNode: readStoppedNode,
      readIntent: readBootIntent,
      addIntent: addBootIntent,
    },
    findNode,
    executeControl,
  }
}

function ownVersion(): string {
  const manifest = JSON.parse(readFileSync(join(import.meta.dirname, '../package.json'), 'utf8')) as { version: string }
  return manifest.version
}

function writeDefinitions(file: string, text: string, writeText: (text: string) => void): string | undefined {
  if (file === '-') {
    writeText(`${text}\n`)
    return undefined
  }
  try {
    writeFileSync(file, text, { mode: 0o600 }) // It has the hashes of passwords.
    return undefined
  } catch (error) {
    return error instanceof Error ? error.message : String(error)
  }
}

function filesIn(folder: string): readonly string[] | undefined {
  try {
    const files = readdirSync(folder)
      .filter((name) => !name.startsWith('.'))
      .sort()
      .map((name) => join(folder, name))
    return files.filter((file) => statSync(file, { throwIfNoEntry: false })?.isDirectory() !== true)
  } catch {
    return undefined // It is not a folder that can be read.
  }
}

function readIfThere(file: string | number): string | undefined {
  return bytesIfThere(file)?.toString()
}

function bytesIfThere(file: string | number): Buffer | undefined {
  try {
    return readFileSync(file)
  } catch {
    return undefined // Whatever the reason: there is nothing to be had from it.
  }
}

function isAlive(osProcessId: number): boolean {
  try {
    process.kill(osProcessId, 0)
    return true
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM'
  }
}
