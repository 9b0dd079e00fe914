/** The entry point for the console, which runs in a browser: types only, such as `ActionOutput<typeof endRetryDelays>`. */

export type { Problem } from '@warren/model'
export type * from './client-responses.ts'
export type * from './index.ts'
export type * from './response-fields.ts'
export type * from './response-types.ts'
