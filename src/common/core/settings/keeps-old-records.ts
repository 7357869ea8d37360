/** A topic has this entry if it does not delete old records at once. DescribeConfigs lists it only if the request names it. */
export const KEEPS_OLD_RECORDS = "moldau.keeps.old.records";
