/** The systemd service of this machine, as ctl needs it. The installation's wrapper names the unit in `WARREN_UNIT`. */
import { chmodSync, chownSync, existsSync, lstatSync, statSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { dirname } from 'node:path'
import { changePluginsFile } from '@warren/config/plugins'
import {
  describeService,
  FILES,
  installationIn,
  installationOf,
  nodeFilesOf,
  readUnit,
  SERVICE_FLAG,
  settlePluginsFile,
  shippedUnit,
} from '@warren/config/service'
import { errorMessage, fail, type Result } from '@warren/kernel'
import { findRegisteredNode } from '@warren/node-files'
import type { LocalService } from './run/ctl-run.ts'

const FIELDS: Readonly<Record<string, string>> = {
  '--name': 'nodeName',
  '--data-dir': 'dataDirectory',
  '--cookie-file': 'cookieFile',
  '--config': 'configFile',
}
/** The directory decides who can read the list. The service's group may change it. */
const PLUGINS_MODE = 0o664

export function findLocalService(own: NodeJS.ProcessEnv): (LocalService & { registryDirectory: string }) | undefined {
  const name = own['WARREN_UNIT']
  if (!name) return undefined
  const root = own['WARREN_INSTALLATION'] || '/'
  const standard = installationIn(root)
  // Without D-Bus, only root can ask systemd. A running node is still found, through its registry entry.
  const read = readUnit(name, root)
  const { argv = [SERVICE_FLAG], environment, workingDirectory } = read.ok ? read.value : shippedUnit(root)

  const command = { hasServiceFlag: argv.includes(SERVICE_FLAG), flags: flagsOf(argv) }
  const homeDirectory = environment['HOME'] ?? standard.dataDirectory
  const sources = { ...FILES, environment, workingDirectory, hostName: hostname(), homeDirectory }
  const installation = installationOf(environment, command.hasServiceFlag)
  const description = installation && describeService(installation, command, sources)
  const { nodeName, usesLongNames, dataDirectory, cookieFile, plugins, pluginsFile } =
    description ?? nodeFilesOf(command, sources)
  const registryDirectory = environment['WARREN_REGISTRY_DIR'] || standard.registryDirectory
  return {
    nodeName,
    usesLongNames,
    dataDirectory,
    cookieFile,
    registryDirectory,
    pluginsFile: plugins === undefined ? pluginsFile : undefined,
    isRunning: async () => (await findRegisteredNode(nodeName, registryDirectory)) !== undefined,
    async changePlugins(enable, disable) {
      try {
        if (description !== undefined) await settlePluginsFile(description.ignored)
        return changeServicePlugins(pluginsFile, dataDirectory, enable, disable)
      } catch (error) {
        return fail(`${pluginsFile} cannot be changed: ${errorMessage(error)}`)
      }
    },
  }
}

function flagsOf(argv: readonly string[]): ReadonlyMap<string, string> {
  const words = argv.flatMap((word) => /^(--[\w-]+)=(.*)$/s.exec(word)?.slice(1) ?? [word])
  return new Map(
    words.flatMap((word, at) => (Object.hasOwn(FIELDS, word) ? [[FIELDS[word] ?? '', words[at + 1] ?? '']] : [])),
  )
}

/** Root changes a file that the service could replace with a symbolic link only with the service's permissions. */
function changeServicePlugins(
  file: string,
  dataDirectory: string,
  enable: readonly string[],
  disable: readonly string[],
): Result<readonly string[], string> {
  const change = (): Result<readonly string[], string> => changePluginsFile(file, enable, disable, writeInPlace)
  const directory = statSync(dirname(file))
  const isSharedDirectory = (directory.mode & 0o022) !== 0
  const isLink = lstatSync(file, { throwIfNoEntry: false })?.isSymbolicLink() === true
  if (process.getuid?.() !== 0 || (directory.uid === 0 && !isSharedDirectory && !isLink)) return change()

  const { uid, gid } = statSync(dataDirectory, { throwIfNoEntry: false }) ?? directory
  const groups = process.getgroups?.() ?? []
  const ownGroup = process.getegid?.() ?? 0
  try {
    process.setgroups?.([gid])
    process.setegid?.(gid)
    process.seteuid?.(uid)
    return change()
  } finally {
    process.seteuid?.(0)
    process.setegid?.(ownGroup)
    process.setgroups?.(groups)
  }
}

/** The sandbox of a running service mounts the file itself, so a replacement would be read-only for the node. */
function writeInPlace(file: string, text: string): void {
  const isNew = !existsSync(file)
  writeFileSync(file, text, { flush: true })
  if (!isNew) return
  chownSync(file, -1, statSync(dirname(file)).gid)
  chmodSync(file, PLUGINS_MODE)
}
