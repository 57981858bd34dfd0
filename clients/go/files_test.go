package raftogram

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"testing"
	"testing/iotest"
	"testing/synctest"

	"example.com/raftogram/clients/go/pb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
)

func randomBytes(size int) []byte {
	content := make([]byte, size)
	rand.Read(content)
	return content
}

func checksum(content []byte) string { return fmt.Sprintf("%x", sha256.Sum256(content)) }

// loseFirstUpload takes whole files, and fails the first. It counts those that were complete.
func loseFirstUpload(complete *int) handlers {
	return handlers{pb.Messenger_UploadFile_FullMethodName: func(stream grpc.ServerStream, call int) error {
		var content []byte
		for {
			request, err := receive[pb.UploadFileRequest](stream)
			if err == io.EOF {
				break
			} else if err != nil {
				return err
			}
			content = append(content, request.Data...)
		}
		if *complete++; call == 1 {
			return rejection(codes.Aborted, "UPLOAD_LOST")
		}
		return stream.SendMsg(&pb.File{Sha256: checksum(content)})
	}}
}

func TestAnUploadStartsAgainIfItsContentCanBeRepeated(t *testing.T) {
	small, large := randomBytes(200_000), randomBytes(replayBytesMax+10)
	seeker := bytes.NewReader(large)
	seeker.Seek(3, io.SeekStart)
	for name, c := range map[string]struct {
		content io.Reader
		want    []byte
	}{
		"small stream":         {iotest.DataErrReader(bytes.NewBuffer(small)), small},
		"seeker in the middle": {seeker, large[3:]},
		"large stream":         {bytes.NewBuffer(large), nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			file, err := connect(t, loseFirstUpload(new(int))).Upload(t.Context(), "a", "name", "", c.content)
			if c.want == nil {
				wantError(t, err, codes.Aborted, false)
			} else if file.GetSha256() != checksum(c.want) {
				t.Fatal(name, file, err)
			}
		})
	}
}

func TestAFailingReaderDoesNotCompleteAFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		complete := 0
		content := iotest.TimeoutReader(bytes.NewBuffer(randomBytes(200_000)))
		_, err := connect(t, loseFirstUpload(&complete)).Upload(t.Context(), "a", "name", "", content)
		if synctest.Wait(); !errors.Is(err, iotest.ErrTimeout) || complete != 0 {
			t.Fatal(complete, err)
		}
	})
}

func TestADownloadContinuesWhereItBrokeAndIsVerified(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		content := randomBytes(3000)
		client := connect(t, handlers{pb.Messenger_DownloadFile_FullMethodName: func(stream grpc.ServerStream, _ int) error {
			request, _ := receive[pb.DownloadFileRequest](stream)
			file := &pb.File{Size: uint64(len(content)), Sha256: request.FileId}
			stream.SendMsg(&pb.DownloadFileResponse{File: file, Data: content[request.Offset:][:1000]})
			return rejection(codes.Unavailable, "DRAINING")
		}})
		var received bytes.Buffer
		if _, err := client.Download(t.Context(), checksum(content), &received); err != nil ||
			!bytes.Equal(received.Bytes(), content) {
			t.Fatal(received.Len(), err)
		}
		_, err := client.Download(t.Context(), checksum(nil), io.Discard)
		wantError(t, err, codes.DataLoss, false)
	})
}
