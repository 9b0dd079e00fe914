/** Named presets for the configure, write and read patterns. */
import type { Permission } from '../../../state/api-types.ts'

export const PRESETS = {
  all: { configure: '.*', write: '.*', read: '.*' },
  consume: { configure: '', write: '', read: '.*' },
  publish: { configure: '', write: '.*', read: '' },
  look: { configure: '', write: '', read: '' },
} as const
export type PresetName = keyof typeof PRESETS

const WORDS = { all: 'full access', consume: 'consume only', publish: 'publish only', look: 'view only' } as const

export const PRESET_CHOICES = Object.entries(WORDS) as readonly (readonly [PresetName, string])[]

export function presetOf({
  configure,
  write,
  read,
}: Pick<Permission, 'configure' | 'write' | 'read'>): PresetName | undefined {
  return (Object.keys(PRESETS) as PresetName[]).find((name) => {
    const one = PRESETS[name]
    return one.configure === configure && one.write === write && one.read === read
  })
}

/** The label of the matching preset, or `custom`. */
export function presetLabel(permission: Permission): string {
  const preset = presetOf(permission)
  return preset === undefined ? 'custom' : WORDS[preset]
}
