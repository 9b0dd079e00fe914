/** Linear-time matching of the PCRE features that RE2 lacks, such as look-around, possessive quantifiers and `(?x)`. */
import { fail, ok, type Result } from '@warren/kernel'
import { PatternSyntaxError, parsePattern } from './pattern-parser.ts'
import { compileProgram, ProgramTooLargeError } from './pattern-program.ts'
import { isMatch } from './pattern-run.ts'

/** Returns a function that searches a text for the pattern, or the reason why the pattern is invalid. */
export function compilePerlPattern(pattern: string): Result<(text: string) => boolean, string> {
  try {
    const program = compileProgram(parsePattern(pattern))
    return ok((text) => isMatch(program, text))
  } catch (error) {
    if (!(error instanceof PatternSyntaxError || error instanceof ProgramTooLargeError)) throw error
    return fail(error.message)
  }
}
