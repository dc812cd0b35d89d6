declare module 'bcrypt-pbkdf' {
  type Input = [password: Uint8Array, passwordLength: number, salt: Uint8Array, saltLength: number]
  const library: {
    /** Fills `key`. Returns 0, or -1 for an empty password or salt, or no rounds. */
    pbkdf(...parts: [...Input, key: Uint8Array, keyLength: number, rounds: number]): number
  }
  export default library
}
