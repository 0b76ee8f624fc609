/** Makes lines of public ssh keys from their fields. No private key belongs to them. */
export const keyOf = (type: string, ...fields: Uint8Array[]): string => {
  const parts = [Buffer.from(type), ...fields].flatMap((field) => {
    const length = Buffer.alloc(4);
    length.writeUInt32BE(field.length);
    return [length, field];
  });
  return `${type} ${Buffer.concat(parts).toString('base64')}`;
};

export const madeUpKey = (number: number): string => keyOf('ssh-ed25519', Buffer.alloc(32, number));
