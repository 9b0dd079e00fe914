# Stops a script that was written for Bitnami's image, which would otherwise fail on a missing file.
echo "warren: Bitnami's chart needs the scripts of Bitnami's image. Install Warren's chart, deploy/helm/warren," \
  'and transfer the data with "ctl migrate".' >&2
exit 78
