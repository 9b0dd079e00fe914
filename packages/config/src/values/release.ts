import { fail, ok } from '@warren/kernel'
import type { SettingType } from './setting-type.ts'

const NUMBERS = /^\d{1,3}\.\d{1,3}\.\d{1,3}$/ // Clients compare them as three numbers.

/** A RabbitMQ version; undefined for `none`. */
export const RELEASE: SettingType<string | undefined> = {
  right: 'a version of three numbers, or none',
  example: '3.13.7',
  parse(text) {
    if (text === 'none') return ok(undefined)
    return NUMBERS.test(text) ? ok(text) : fail('not a version')
  },
}
