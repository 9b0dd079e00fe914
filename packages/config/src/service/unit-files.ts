/** The files that systemd provides to a service at paths of their own: bind mounts and credentials (systemd.exec). */
import { join } from 'node:path'
import type { FileSystem } from '../file/file-system.ts'

export interface BindMount {
  readonly source: string
  /** The path at which the service sees `source`. */
  readonly target: string
  readonly isOptional: boolean
}

export interface Credential {
  /** The name of the file. For `import`, a pattern that may end with `*`. */
  readonly id: string
  /** `load` reads the path in `value`, `set` has the content there, and `import` searches the credential stores. */
  readonly kind: 'load' | 'set' | 'import'
  readonly value: string
  readonly isEncrypted: boolean
}

const CREDENTIAL_KEYS = {
  SetCredential: { kind: 'set', isEncrypted: false },
  SetCredentialEncrypted: { kind: 'set', isEncrypted: true },
  ImportCredential: { kind: 'import', isEncrypted: false },
  LoadCredential: { kind: 'load', isEncrypted: false },
  LoadCredentialEncrypted: { kind: 'load', isEncrypted: true },
} as const
export const CREDENTIAL_PROPERTIES = ['Id', 'FragmentPath', ...Object.keys(CREDENTIAL_KEYS)]
/** `systemctl show` prints this for a property whose type it cannot format, as most releases do for credentials. */
const UNPRINTABLE = '[unprintable]'

/** `word` is one entry of `BindPaths` or `BindReadOnlyPaths`, such as `-/srv/tls:/run/tls:rbind`. */
export function parseBindMount(word: string): BindMount {
  const [source = '', target = source] = word.replace(/^-/, '').split(':')
  return { source, target, isOptional: word.startsWith('-') }
}

export function credentialsDirectory(unitName: string): string {
  return join('/run/credentials', unitName.endsWith('.service') ? unitName : `${unitName}.service`)
}

/**
 * A later credential replaces an earlier one of its name. `shown` has the values of a property in `systemctl show`, and
 * `unitFiles` are the unit's file and its drop-ins.
 */
export function parseCredentials(
  shown: (key: string) => readonly string[],
  unitFiles: readonly string[],
  files: FileSystem,
): readonly Credential[] {
  const instance = /@(.*)\.service$/.exec(shown('Id')[0] ?? '')?.[1] ?? ''
  const specifiers: Readonly<Record<string, string>> = { '%': '%', i: instance, E: '/etc', S: '/var/lib', t: '/run' }
  const expand = (text: string): string => text.replaceAll(/%(.)/g, (whole, letter) => specifiers[letter] ?? whole)
  return Object.entries(CREDENTIAL_KEYS).flatMap(([key, form]) => {
    const values = shown(key).includes(UNPRINTABLE) ? assignments(key, unitFiles, files).map(expand) : shown(key)
    const entries = form.kind === 'import' ? values.flatMap((value) => value.split(' ')) : values
    return entries.filter(Boolean).map((entry) => {
      const [id = '', ...rest] = entry.split(':')
      return { id, value: rest.join(':'), ...form }
    })
  })
}

/** An empty assignment removes the earlier ones. */
function assignments(key: string, unitFiles: readonly string[], files: FileSystem): readonly string[] {
  const values = unitFiles.flatMap((file) => {
    const content = files.readFile(file)
    const text = content.ok ? content.value.replaceAll(/^[ \t]*[#;].*\n?/gm, '').replaceAll(/\\\r?\n/g, ' ') : ''
    return [...text.matchAll(new RegExp(`^[ \\t]*${key}[ \\t]*=(.*)$`, 'gm'))].map(([, value = '']) => value.trim())
  })
  return values.slice(values.lastIndexOf('') + 1)
}
