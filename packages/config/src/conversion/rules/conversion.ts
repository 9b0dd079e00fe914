/** The state of the conversion for one machine: the new files, and the report. */
import { isIP } from 'node:net'
import { join } from 'node:path'
import type { ConfigEntry } from '../../file/config-files.ts'
import { splitUri } from './links.ts'
import { type Edit, editOf, fileEdit, nameIn, REASONS, type Target } from './setting-edits.ts'

export interface Change {
  readonly text: string
  readonly reason: string
}

/** The node reads no file in this folder of its configuration directory. */
export const LATER_FOLDER = 'after-migration'
export const STATIC_SHOVELS_FILE = join(LATER_FOLDER, 'static-shovels.conf')

const FILE_OPTION = /([?&](?:cacert|cert|key)file=)([^&]*)/g

export class Conversion {
  readonly target: Target
  /** By the name in the new configuration directory. */
  readonly files = new Map<string, string | Buffer>()
  readonly changes: Change[] = []
  /** The steps that the operator has to take by hand. */
  readonly remaining: string[] = []
  /** With any problem, nothing is written. No problem or change quotes a secret. */
  readonly problems: string[] = []
  /** RabbitMQ's settings, before their conversion. */
  readonly seen: ConfigEntry[] = []
  /** The files that the converted settings name, with the first such setting. */
  readonly named = new Map<string, string>()
  /** The plugins that are enabled in RabbitMQ. */
  plugins: readonly string[] = []

  constructor(target: Target) {
    this.target = target
  }

  /** Returns the edit that the caller has to apply to the setting, and reports it. */
  decide(entry: ConfigEntry): Extract<Edit, { kind: 'remove' | 'replace' }> | undefined {
    this.seen.push(entry)
    const edit = editOf(entry.key, entry.value, this.target)
    this.#report(`${entry.place}: ${entry.erlangName ?? entry.key}`, edit)
    return edit?.kind === 'remove' || edit?.kind === 'replace' ? edit : undefined
  }

  /** Converts the path of a file that is not the value of a key. */
  filePath(label: string, path: string): string {
    const edit = fileEdit(path, this.target)
    this.#report(label, edit)
    return edit?.kind === 'replace' ? edit.to : path
  }

  /** Converts the address of a link: a host that means RabbitMQ, and the paths of its TLS files. */
  linkUri(label: string, uri: string): string {
    const parts = splitUri(uri)
    if (parts === undefined) return uri
    const { machine, oldHosts } = this.target
    const isOld = oldHosts.has(parts.host.toLowerCase())
    if (isOld) this.change(`${label}: ${parts.host} is now the machine's name`, 'the address meant RabbitMQ itself')
    const host = isOld ? machine.host : isIP(parts.host) === 6 ? `[${parts.host}]` : parts.host
    const after = parts.after.replace(FILE_OPTION, (option, name: string, written: string) => {
      const path = new URLSearchParams(`path=${written}`).get('path') ?? ''
      const converted = this.filePath(label, path)
      return converted === path ? option : name + encodeURIComponent(converted).replaceAll('%2F', '/')
    })
    return parts.before + host + after
  }

  change(text: string, reason: string): void {
    this.changes.push({ text, reason })
  }

  /** The path on the new machine. */
  pathOf(name: string): string {
    return join(this.target.installation.configDirectory, name)
  }

  /** The inverse of `pathOf`. Undefined for a path outside the configuration directory. */
  nameOf(path: string): string | undefined {
    return nameIn(this.target.installation.configDirectory, path)
  }

  #report(label: string, edit: Edit | undefined): void {
    if (edit?.kind === 'refuse') this.problems.push(`${label}: ${edit.problem}`)
    if (edit?.kind === 'external')
      this.remaining.push(`${label}: provide ${edit.path} on each machine, readable for the user warren`)
    if (edit?.kind === 'remove') this.change(`${label}: removed`, edit.reason)
    if (edit?.kind !== 'replace') return
    this.change(`${label}: ${edit.from} is now ${edit.shown}`, edit.reason)
    const name = edit.reason === REASONS.path ? this.nameOf(edit.to) : undefined
    if (name !== undefined && !this.named.has(name)) this.named.set(name, label)
  }
}
