/** Preferences stored in the browser. */
import { effect, type Signal, signal } from '@preact/signals'

/** Falls back to `preset` if the browser blocks storage. */
function storedSetting<Value extends string>(name: string, preset: Value, allowed: readonly Value[]): Signal<Value> {
  const found = read(name)
  const choice = signal<Value>(allowed.find((value) => value === found) ?? preset)
  effect(() => write(name, choice.value))
  return choice
}

function read(name: string): string | null {
  try {
    return localStorage.getItem(`warren.${name}`)
  } catch {
    return null // The browser blocks storage.
  }
}

function write(name: string, value: string): void {
  try {
    localStorage.setItem(`warren.${name}`, value)
  } catch {
    return // The choice lasts until the page is closed.
  }
}

export const THEMES = ['system', 'light', 'dark'] as const
export const REFRESHES = ['2', '5', '10', '30', 'off'] as const

export const theme = storedSetting('theme', 'system', THEMES)
/** The refresh interval in seconds. */
export const refresh = storedSetting('refresh', '5', REFRESHES)
export const zone = storedSetting('zone', 'local', ['local', 'utc'])

effect(() => {
  document.documentElement.dataset['theme'] = theme.value
})

/** The columns that the user has shown or hidden in a list. */
export function savedColumns(list: string): ReadonlyMap<string, boolean> {
  const pairs = (read(`columns.${list}`) ?? '').split(',').filter((entry) => entry !== '')
  return new Map(pairs.map((entry) => [entry.slice(1), entry.startsWith('+')]))
}

export function chooseColumns(list: string, chosen: ReadonlyMap<string, boolean>): void {
  write(`columns.${list}`, [...chosen].map(([name, isShown]) => `${isShown ? '+' : '-'}${name}`).join(','))
}
