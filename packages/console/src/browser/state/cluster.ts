/** What every page needs to know of the cluster: its name, the nodes with their alarms, and the vhosts that the user may see. */
import { computed, signal } from '@preact/signals'
import { visibleText } from '../text/visible-text.ts'
import type { Node } from './shapes.ts'

export const clusterName = signal('')
export const vhosts = signal<readonly string[]>([])
/** Empty for who does not monitor. */
export const nodes = signal<readonly Node[]>([])

export const hasVhosts = computed(() => vhosts.value.length > 1)
export const hasNodes = computed(() => nodes.value.length !== 1)

/** It blocks publishers. */
export interface Alarm {
  readonly node: string
  readonly resource: string
  /** Milliseconds since 1970. */
  readonly since?: number | null
}

/** As `nodes` tell them: none for who does not monitor. */
export const alarms = computed(() => nodes.value.flatMap(alarmsOf))

function alarmsOf({ name: node, running, mem_alarm, disk_free_alarm }: Node): readonly Alarm[] {
  if (running !== true) return []
  return [
    ...(mem_alarm === true ? [{ node, resource: 'memory' }] : []),
    ...(disk_free_alarm === true ? [{ node, resource: 'disk' }] : []),
  ]
}

/** With the sign that stands before the title in the browser's tab. */
export const COLOURS = {
  red: { hue: 0, sign: '🟥' },
  orange: { hue: 26, sign: '🟧' },
  yellow: { hue: 46, sign: '🟨' },
  green: { hue: 145, sign: '🟩' },
  blue: { hue: 215, sign: '🟦' },
  purple: { hue: 275, sign: '🟪' },
} as const
export type Colour = keyof typeof COLOURS

export function isColour(text: string | undefined): text is Colour {
  return text !== undefined && Object.hasOwn(COLOURS, text)
}

/** As an administrator has chosen it. */
export const clusterColour = signal<Colour | undefined>(undefined)

/** What the browser's tab says: where it is, and in which cluster. */
export function tabTitle(title: string): string {
  const { value: colour } = clusterColour
  const sign = colour === undefined ? '' : `${COLOURS[colour].sign} `
  return visibleText(`${sign}${title} · ${clusterName.value}`)
}

/** Of 360: clusters look different, so that nobody takes production for a test. */
export const clusterHue = computed(() => {
  if (clusterColour.value !== undefined) return COLOURS[clusterColour.value].hue
  let hash = 7
  for (const character of clusterName.value) hash = (hash * 31 + (character.codePointAt(0) ?? 0)) % 3_600
  return hash % 360
})
