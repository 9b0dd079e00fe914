/** Applies detach_copy at the next boot, before its renames. */
import { join } from 'node:path'
import type { Config } from '@warren/config'
import { type Disk, fail, type Log, ok, type Result } from '@warren/kernel'
import { COPY_COOKIE_FILE, copyIdOf, readBootIntent, writeBootIntent } from '@warren/node-files'
import { fastCrc32 } from '@warren/platform'
import { detachData } from '../lifecycle/detach/detached-copy.ts'
import { readAnyIdentity } from '../lifecycle/identity-file.ts'

/** Fails with a text for the operator, and changes nothing, unless the node has its new name and cookie. */
export async function applyDetach(
  { dataDirectory, nodeName }: Pick<Config, 'dataDirectory' | 'nodeName'>,
  disk: Disk,
  cookie: Uint8Array,
  log: Log,
): Promise<Result<void, string>> {
  const { detach, ...intent } = await readBootIntent(dataDirectory)
  if (detach === undefined) return ok(undefined)
  if (copyIdOf(cookie) !== detach.copyId) {
    const file = join(dataDirectory, COPY_COOKIE_FILE)
    return fail(
      `this data directory is a detached copy, and needs its new cookie: use --cookie-file ${file}, or put that file's contents into the node's cookie file or RABBITMQ_ERLANG_COOKIE`,
    )
  }
  const identity = await readAnyIdentity(disk)
  const name = intent.rename.find(([from]) => from === identity?.name)?.[1] ?? nodeName
  if (name !== nodeName) return fail(`this data directory is a detached copy with a new name: use --name ${name}`)

  await detachData(disk, detach, fastCrc32, intent.isForced)
  await writeBootIntent(dataDirectory, intent)
  log.info('copied data directory detached: the node belongs to a separate cluster', { node: nodeName })
  return ok(undefined)
}
