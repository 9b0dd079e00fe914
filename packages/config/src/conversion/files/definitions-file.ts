/** Converts the files of `load_definitions`, which every start imports. A file without changes keeps its bytes. */
import { basename, dirname, join } from 'node:path'
import { type ExactJson, stringifyJson } from '@warren/kernel'
import { type Conversion, LATER_FOLDER } from '../rules/conversion.ts'
import {
  isObject,
  type JsonObject,
  linksOf,
  mirrorNodesOf,
  parseDocument,
  sectionOf,
  withUris,
} from '../rules/links.ts'
import { REASONS } from '../rules/setting-edits.ts'

const LINKS_FILE = join(LATER_FOLDER, 'links.json')
const GUEST = 'guest'

/** `name`: a file, or a folder whose visible files are imported. */
export function convertDefinitions(name: string, conversion: Conversion): void {
  const { source } = conversion.target
  const files = source.names.filter((one) => one === name || (dirname(one) === name && !basename(one).startsWith('.')))
  if (files.length === 0)
    conversion.problems.push(
      `load_definitions: ${join(source.path, name)} does not exist. Copy it from RabbitMQ's machine`,
    )
  const links: JsonObject[] = []
  for (const file of files) {
    const bytes = source.read(file)
    const document = parseDocument(bytes)
    if (!document.ok) {
      if (file === name || file.endsWith('.json'))
        conversion.problems.push(`${join(source.path, file)}: ${document.error}`)
      continue
    }
    const edits = editsOf(file, document.value, conversion)
    for (const link of linksOf(document.value))
      links.push(withUris(link, (uri) => conversion.linkUri(labelOf(file, link), uri)))
    conversion.files.set(file, edits.size === 0 ? bytes : jsonText(edited(document.value, edits)))
  }
  if (links.length === 0) return
  conversion.files.set(LINKS_FILE, jsonText({ parameters: links }))
  conversion.remaining.push(
    `ctl migrate hands over the shovels and upstreams that run on RabbitMQ. Without it, delete them on RabbitMQ, check their addresses in ${conversion.pathOf(LINKS_FILE)}, and import that file with ctl import_definitions`,
  )
}

/** By entry: its replacement, or undefined if it is removed. */
type Edits = Map<ExactJson, JsonObject | undefined>

function editsOf(file: string, document: JsonObject, conversion: Conversion): Edits {
  const edits: Edits = new Map()
  const remove = (entry: JsonObject, text: string, reason: string): void => {
    edits.set(entry, undefined)
    conversion.change(text, reason)
  }
  for (const link of linksOf(document))
    remove(
      link,
      `${labelOf(file, link)}: moved to ${LINKS_FILE}`,
      "a second copy would take the messages of RabbitMQ's link",
    )
  for (const [section, field] of [
    ['users', 'name'],
    ['permissions', 'user'],
    ['topic_permissions', 'user'],
  ] as const) {
    for (const entry of sectionOf(document, section).filter((one) => one[field] === GUEST))
      remove(
        entry,
        `${file}: ${section} of guest: removed`.replace('users of', 'user'),
        'every start would create this well-known user again. If clients need it, import it once with the other definitions',
      )
  }
  for (const entry of sectionOf(document, 'global_parameters')) {
    const { name, value } = entry
    if (name === 'cluster_name' && typeof value === 'string' && value.includes('@'))
      remove(entry, `${file}: cluster_name: removed`, REASONS.clusterName)
  }
  for (const policy of sectionOf(document, 'policies')) {
    const [count, { definition }] = [mirrorNodesOf(policy).length, policy]
    if (count === 0 || !isObject(definition)) continue
    edits.set(policy, { ...policy, definition: { ...definition, 'ha-mode': 'exactly', 'ha-params': count } })
    conversion.change(
      `${file}: policy ${stringifyJson(policy['name'])}: ha-mode nodes is now exactly ${count}`,
      "with the names of RabbitMQ's nodes, the queues would have no mirrors",
    )
  }
  return edits
}

function edited(document: JsonObject, edits: Edits): JsonObject {
  const editedItems = (items: readonly ExactJson[]): readonly ExactJson[] =>
    items.flatMap((item) => (edits.has(item) ? (edits.get(item) ?? []) : [item]))
  return Object.fromEntries(
    Object.entries(document).map(([name, value]) => [name, Array.isArray(value) ? editedItems(value) : value]),
  )
}

function labelOf(file: string, { component, name }: JsonObject): string {
  return `${file}: ${component} ${stringifyJson(name)}`
}

function jsonText(document: JsonObject): string {
  return `${stringifyJson(document, 2)}\n`
}
