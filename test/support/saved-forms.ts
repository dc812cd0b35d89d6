/** The encodings and line endings in which other programs save a text. */
export const savedForms: Readonly<Record<string, (text: string) => Uint8Array>> = {
  'with a byte order mark': (text) => Buffer.from(`\ufeff${text}`),
  'with Windows line ends': (text) => Buffer.from(text.replaceAll('\n', '\r\n')),
  'as Notepad saves it': (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`),
  'as PowerShell 5 writes it': (text) =>
    Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le'),
  'in UTF-16, the other byte first': (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
}
