/** The real implementation of ctl's dependencies: files, processes and local nodes. */
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { withNodeVariables } from '@warren/config/plugins'
import {
  addBootIntent,
  homeDirectory,
  listRegisteredNodes,
  readBootIntent,
  readStoppedNode,
  registryDirectory,
} from '@warren/node-files'
import { executeControl, findNode } from '@warren/rpc/client'
import { findLocalService } from './local-service.ts'
import type { CtlRun } from './run/ctl-run.ts'

type Machine = Omit<CtlRun, 'program' | 'argv' | 'output' | 'password'>

const STANDARD_INPUT = 0

/** `writeText` writes unformatted text to standard output. */
export function thisMachine(writeText: (text: string) => void): Machine {
  const service = findLocalService(process.env)
  const ownRegistry = registryDirectory()
  // Root reads another user's registry only if this variable names it.
  if (service !== undefined) process.env['WARREN_REGISTRY_DIR'] ||= service.registryDirectory
  return {
    service,
    environment: withNodeVariables(process.env, hostname()),
    hostName: hostname(),
    homeDirectory: homeDirectory(),
    osProcessId: process.pid,
    version: ownVersion(),
    processes: { readFile: tryReadText, isAlive, sleep: (delayMs) => sleep(delayMs) },
    definitionFiles: {
      read: (file) => tryReadText(file === '-' ? STANDARD_INPUT : file),
      readBytes: (file) => tryReadBytes(file === '-' ? STANDARD_INPUT : file),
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
      // Imported late, because it loads the code of a node.
      previewRemoval: async (...given) => (await import('@warren/server/stored-queues')).storedRemoval(...given),
    },
    findNode: (name) => findInEither(name, ownRegistry),
    executeControl,
  }
}

/** Beside the service, the caller may have started a node by hand. ctl finds that node by its name, and never by default. */
async function findInEither(name: string, ownRegistry: string): ReturnType<typeof findNode> {
  const found = await findNode(name)
  const isRegistered = found.ok && found.value.cookieFile !== undefined
  if (isRegistered || ownRegistry === registryDirectory()) return found
  const own = await findNode(name, ownRegistry)
  return own.ok && own.value.cookieFile !== undefined ? own : found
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
    writeFileSync(file, text, { mode: 0o600 }) // The file contains password hashes.
    return undefined
  } catch (error) {
    return Error.isError(error) ? error.message : String(error)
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
    return undefined // The path is not a readable folder.
  }
}

function tryReadText(file: string | number): string | undefined {
  return tryReadBytes(file)?.toString()
}

function tryReadBytes(file: string | number): Buffer | undefined {
  try {
    return readFileSync(file)
  } catch {
    return undefined // Callers treat an unreadable file like a missing one.
  }
}

function isAlive(osProcessId: number): boolean {
  try {
    process.kill(osProcessId, 0)
    return true
  } catch (error) {
    return Error.isError(error) && 'code' in error && error.code === 'EPERM'
  }
}
