/** Decorative 24 by 24 line icons. */
import type { JSX } from 'preact'

const PATHS = {
  overview: 'M4 13h6V4H4zM14 20h6V4h-6zM4 20h6v-3H4z',
  queues: 'M4 6h16M4 12h16M4 18h10',
  streams: 'M3 9h4v6H3zM7 9h4v6H7zM11 9h4v6h-4zM15 12h6M18 9l3 3-3 3',
  exchanges: 'M4 12h5l4-6h7M9 12l4 6h7M17 3l3 3-3 3M17 15l3 3-3 3',
  connections: 'M9 7V3M15 7V3M7 7h10v4a5 5 0 0 1-10 0zM12 16v5',
  channels: 'M4 8h12M13 5l3 3-3 3M20 16H8M11 13l-3 3 3 3',
  consumers: 'M3 12h11M10 8l4 4-4 4M14 4h6v16h-6',
  cluster: 'M5 4h14v6H5zM5 14h14v6H5zM8.500 7h.01M8.500 17h.01',
  policies: 'M6 3h9l4 4v14H6zM9 12h7M9 16h7M9 8h3',
  users: 'M12 12a4 4 0 1 0 0-8 4 4 0 0 0 0 8M4 21c0-4 3.500-6 8-6s8 2 8 6',
  vhosts: 'M12 3l9 5-9 5-9-5zM3 12.500l9 5 9-5M3 17l9 5 9-5',
  definitions: 'M12 3v12M8 11l4 4 4-4M4 17v4h16v-4',
  flags: 'M5 21V4h13l-3 4.500 3 4.500H5',
  history: 'M12 21a9 9 0 1 0 0-18 9 9 0 0 0 0 18M12 7v5l3 2',
  search: 'M11 18a7 7 0 1 0 0-14 7 7 0 0 0 0 14M16 16l5 5',
  menu: 'M4 7h16M4 12h16M4 17h16',
  close: 'M6 6l12 12M18 6L6 18',
  warning: 'M12 4l9 16H3zM12 10v4M12 17h.01',
  good: 'M5 12.500l4.500 4.500L19 7.500',

  columns: 'M4 5h16v14H4zM10 5v14M15 5v14',
  download: 'M12 4v11M8 11l4 4 4-4M5 20h14',
  jobs: 'M12 7v5l3 2M12 21a9 9 0 1 0 0-18 9 9 0 0 0 0 18',
  mqtt: 'M5 19h.01M5 12a7 7 0 0 1 7 7M5 5a14 14 0 0 1 14 14',
  shovels: 'M3 6h7v12H3zM14 6h7v12h-7zM10 12h4M12 10l2 2-2 2',
} as const

export type IconName = keyof typeof PATHS

export function Icon({ name }: { readonly name: IconName }): JSX.Element {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true" focusable="false">
      <path d={PATHS[name]} />
    </svg>
  )
}
