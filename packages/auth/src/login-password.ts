/** Verifies passwords. The platform supplies the hash function. */
export interface PasswordHash {
  /** Whether `password` (as the client sent it) belongs to `storedHash` (base64 of salt and SHA-256). Constant time. */
  verify(storedHash: string, password: string): boolean
}

/**
 * The password with which an internal user has logged in. Setting the same password again gives it another salt, so a
 * comparison of hashes cannot tell whether it is still the user's. Private fields keep it out of logs and JSON.
 */
export class LoginPassword {
  readonly #verifier: PasswordHash
  readonly #password: string
  readonly #matchedHash: string
  /** The last comparison with another hash. Lists and metrics repeat it for every connection. */
  #compared: { readonly hash: string; readonly matches: boolean } | undefined

  constructor(verifier: PasswordHash, password: string, matchedHash: string) {
    this.#verifier = verifier
    this.#password = password
    this.#matchedHash = matchedHash
  }

  /** The stored hash that the password matched at the login. */
  get matchedHash(): string {
    return this.#matchedHash
  }

  matches(hash: string): boolean {
    if (hash === this.#matchedHash) return true
    if (this.#compared?.hash !== hash) {
      this.#compared = { hash, matches: hash !== '' && this.#verifier.verify(hash, this.#password) }
    }
    return this.#compared.matches
  }
}
