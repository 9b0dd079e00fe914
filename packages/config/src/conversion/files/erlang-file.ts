/** Converts settings in Erlang terms by editing their text, so that comments and line numbers stay. */
import { address, translateErlangSetting } from '../../advanced/erlang-settings.ts'
import { isList, type LocatedTerm, locateErlangTerm, showErlangTerm, tupleOf } from '../../erlang/erlang-terms.ts'
import { type Conversion, STATIC_SHOVELS_FILE } from '../rules/conversion.ts'
import { REASONS } from '../rules/setting-edits.ts'

/** The new text of a term, or `REMOVED`. */
type Edits = Map<LocatedTerm, string | typeof REMOVED>
const REMOVED = Symbol('removed')

/** Text with a syntax error stays, and the check of the result reports it. */
export function convertErlangFile(place: string, text: string, conversion: Conversion): string {
  const root = locateErlangTerm(text)
  if (!root.ok) return text
  const edits: Edits = new Map()
  for (const { children } of root.value.children) {
    const [application, settings] = children
    if (typeof application?.term !== 'string' || settings === undefined || !isList(settings.term)) continue
    for (const setting of settings.children) {
      const [name, value] = tupleOf(setting.term) ?? []
      if (typeof name !== 'string' || value === undefined) continue
      const erlangName = `${application.term}.${name}`
      if (erlangName === 'rabbitmq_shovel.shovels') moveShovels(place, setting, text, { conversion, edits })
      else if (erlangName === 'rabbit.config_entry_decoder') convertPassphrase(place, setting, { conversion, edits })
      else {
        for (const entry of translateErlangSetting({ place, application: application.term, name, value }).entries)
          convertEntry(entry, erlangName, setting, { conversion, edits })
      }
    }
  }
  return text.slice(0, root.value.start) + render(root.value, text, edits) + text.slice(root.value.end)
}

interface Editor {
  readonly conversion: Conversion
  readonly edits: Edits
}

function convertEntry(
  entry: Parameters<Conversion['decide']>[0],
  settingName: string,
  setting: LocatedTerm,
  { conversion, edits }: Editor,
): void {
  const edit = conversion.decide(entry)
  // A remainder of these settings would override the keys of the new cluster, even if it is empty.
  if (settingName === 'rabbit.cluster_formation' || (settingName === 'rabbit.cluster_nodes' && edit === undefined)) {
    if (edit === undefined) conversion.change(`${entry.place}: ${entry.erlangName}: removed`, REASONS.peers)
    edits.set(setting, REMOVED)
    return
  }
  if (edit === undefined) return
  const names = (entry.erlangName ?? '').slice(settingName.length).split('.').slice(1)
  const property = propertyAt(setting, names)
  if (edit.kind === 'remove') {
    if (property !== undefined) edits.set(property, REMOVED)
    return
  }
  for (const part of partsOf(property ?? setting))
    if (address(part.term) === edit.from) edits.set(part, showErlangTerm(edit.to))
}

function convertPassphrase(place: string, setting: LocatedTerm, { conversion, edits }: Editor): void {
  const path = propertyAt(setting, ['passphrase', 'file'])?.children[1]
  if (typeof path?.term === 'string')
    edits.set(path, showErlangTerm(conversion.filePath(`${place}: rabbit.config_entry_decoder`, path.term)))
}

/** A file in `conf.d` may hold Erlang terms, so the operator starts the shovels by moving one file there. */
function moveShovels(place: string, setting: LocatedTerm, text: string, { conversion, edits }: Editor): void {
  const shovels = setting.children[1]?.children ?? []
  conversion.files.delete(STATIC_SHOVELS_FILE) // Only the last of several such settings has an effect.
  if (shovels.length === 0) return
  for (const shovel of shovels) {
    const label = `${place}: static shovel ${address(shovel.children[0]?.term)}`
    conversion.change(
      `${label}: moved to ${STATIC_SHOVELS_FILE}`,
      "a second copy would take messages from RabbitMQ's shovel",
    )
    for (const part of partsOf(shovel)) {
      const uri = typeof part.term === 'string' ? conversion.linkUri(label, part.term) : part.term
      if (uri !== part.term) edits.set(part, showErlangTerm(uri))
    }
  }
  conversion.files.set(STATIC_SHOVELS_FILE, `[{rabbitmq_shovel, [${render(setting, text, edits)}]}].\n`)
  edits.set(setting, REMOVED)
}

/** The tuple `{name, value}` to which the nested names lead. */
function propertyAt(setting: LocatedTerm, [name, ...rest]: readonly string[]): LocatedTerm | undefined {
  if (name === undefined) return setting
  const value = setting.children[1]
  const property = [value, ...(value?.children ?? [])].findLast((one) => tupleOf(one?.term)?.[0] === name)
  return property && propertyAt(property, rest)
}

/** The term and all terms in it, except the segments of a binary. */
function partsOf(located: LocatedTerm): readonly LocatedTerm[] {
  return typeof located.term === 'object' ? [located, ...located.children.flatMap(partsOf)] : [located]
}

function render(located: LocatedTerm, text: string, edits: Edits): string {
  const edit = edits.get(located)
  if (edit === REMOVED) return text.slice(located.start, located.end).replace(/[^\r\n]/g, '')
  if (edit !== undefined) return edit

  let result = ''
  let at = located.start
  let hasItem = false
  for (const [index, child] of located.children.entries()) {
    const gap = text.slice(at, child.start)
    const isKept = edits.get(child) !== REMOVED
    // A comma stays only between two items that stay.
    result += index === 0 || (hasItem && isKept) ? gap : gap.replace(/(%[^\r\n]*)|,/g, '$1')
    result += render(child, text, edits)
    hasItem ||= isKept
    at = child.end
  }
  return result + text.slice(at, located.end)
}
