// Sends the reference requests with AWS's SDK, and prints the addresses that it computes for regions.
import { hash } from "node:crypto";
import { S3 } from "@aws-sdk/client-s3";

const { endpoint, credentials, key, regions } = JSON.parse(process.argv[2]);
const s3 = new S3({
  endpoint,
  credentials,
  region: "us-east-1",
  forcePathStyle: true,
  defaultsMode: "standard",
  // Moldau sends an MD5 instead of the SDK's CRC-32, which some stores refuse.
  requestChecksumCalculation: "WHEN_REQUIRED",
  responseChecksumValidation: "WHEN_REQUIRED",
});
const object = { Bucket: "b", Key: key };
const creation = {
  ...object,
  ContentType: "application/octet-stream",
  StorageClass: "STANDARD_IA",
  ServerSideEncryption: "aws:kms",
  SSEKMSKeyId: "alias/a",
};
const content = (text) => ({ Body: Buffer.from(text), ContentMD5: hash("md5", text, "base64") });

await s3.putObject({ ...creation, ...content("abc") });
const { UploadId } = await s3.createMultipartUpload(creation);
const Parts = [];
for (const [index, text] of ["abc", "d"].entries()) {
  const PartNumber = index + 1;
  const { ETag } = await s3.uploadPart({ ...object, ...content(text), UploadId, PartNumber });
  Parts.push({ PartNumber, ETag });
}
await s3.completeMultipartUpload({ ...object, UploadId, MultipartUpload: { Parts } });
await (await s3.getObject({ ...object, Range: "bytes=1-2" })).Body.transformToString();
await s3.listObjectsV2({
  Bucket: "b",
  Prefix: key,
  Delimiter: "/",
  ContinuationToken: "a+/=",
  MaxKeys: 1000,
  EncodingType: "url",
});
await s3.deleteObject(object);
s3.destroy();

const addresses = regions.map(
  (Region) => s3.config.endpointProvider({ Bucket: "logs", Region }).url,
);
console.log(JSON.stringify(addresses));
