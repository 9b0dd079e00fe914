/** Cluster state shared by all pages: name, colour, nodes, alarms and visible vhosts. */
import { computed, signal } from '@preact/signals'
import type { Alarm, Availability, Node } from '@warren/operations/types'
import { visibleText } from '../text/visible-text.ts'

export const clusterName = signal('')
export const vhosts = signal<readonly string[]>([])
/** Empty for users without the monitoring tag. */
export const nodes = signal<readonly Node[]>([])

/** Undefined while loading. */
export const availability = signal<Availability | undefined>(undefined)

export const hasVhosts = computed(() => vhosts.value.length > 1)
export const hasNodes = computed(() => nodes.value.length !== 1)

/** Derived from `nodes`, so it is empty for users without the monitoring tag. */
export const alarms = computed(() => nodes.value.flatMap(alarmsOf))

function alarmsOf({ name: node, running, mem_alarm, disk_free_alarm }: Node): readonly Alarm[] {
  if (running !== true) return []
  return [
    ...(mem_alarm === true ? [{ node, resource: 'memory' }] : []),
    ...(disk_free_alarm === true ? [{ node, resource: 'disk' }] : []),
  ]
}

/** `sign` prefixes the title of the browser tab. */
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

/** The colour set by an administrator. */
export const clusterColour = signal<Colour | undefined>(undefined)

/** The title of the browser tab. */
export function tabTitle(title: string): string {
  const { value: colour } = clusterColour
  const sign = colour === undefined ? '' : `${COLOURS[colour].sign} `
  return visibleText(`${sign}${title} · ${clusterName.value}`)
}

/** A hue from 0 to 359 that distinguishes clusters, so that production is not mistaken for a test. */
export const clusterHue = computed(() => {
  if (clusterColour.value !== undefined) return COLOURS[clusterColour.value].hue
  let hash = 7
  for (const character of clusterName.value) hash = (hash * 31 + (character.codePointAt(0) ?? 0)) % 3_600
  return hash % 360
})
